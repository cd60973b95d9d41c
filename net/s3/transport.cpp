#include "net/s3/transport.hpp"
#include <openssl/rand.h>

namespace troupe::net::s3 {

namespace {

/// A download resumes, so it loses little by leaving a stalled connection early.
constexpr std::chrono::seconds stalled_body_timeout{20};

class session_transport final : public transport {
public:
  session_transport(tls::context trust, curl::session_limits limits)
      : limits_(std::move(limits)), session_(std::move(trust), limits_) {}

  curl::result<curl::response_head> send(curl::request request) override { return session_.send(std::move(request)); }
  curl::result<std::size_t> read(std::span<char> into) override { return session_.read(into); }
  bool sleep(std::chrono::milliseconds duration) override { return limits_.sleep(duration); }
  [[nodiscard]] std::chrono::steady_clock::time_point now() const override { return std::chrono::steady_clock::now(); }
  std::uint8_t jitter() override {
    unsigned char random = 0;
    return RAND_bytes(&random, 1) == 1 ? random : 128;
  }

private:
  curl::session_limits limits_;
  curl::session session_;
};

} // namespace

std::unique_ptr<transport> curl_transport(tls::context trust, std::shared_ptr<const std::atomic<bool>> canceled) {
  return std::make_unique<session_transport>(std::move(trust),
                                             curl::session_limits{stalled_body_timeout, std::move(canceled)});
}

} // namespace troupe::net::s3

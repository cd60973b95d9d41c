#include "net/curl/session.hpp"
#include "net/curl/transfer.hpp"
#include <algorithm>
#include <functional>
#include <thread>
#include <utility>

namespace troupe::net::curl {

namespace {

constexpr std::chrono::milliseconds cancellation_poll{100};

} // namespace

bool session_limits::sleep(std::chrono::milliseconds duration) const {
  for (; duration.count() > 0 && !canceled(); duration -= cancellation_poll)
    std::this_thread::sleep_for(std::min(duration, cancellation_poll));
  return !canceled();
}

struct session::state {
  tls::context trust;
  session_limits limits;
  multi_handle multi{nullptr, nullptr}; ///< The first request creates it.
  std::unique_ptr<transfer> current{};
  std::size_t consumed = 0; ///< bytes of `current->body` that `read` has returned

  /// Drives the transfer until `ready` holds or the transfer has ended. The socket is read only here, so a slow reader
  /// slows the server down and little is buffered.
  result<void> wait(std::chrono::milliseconds timeout, const std::function<bool()>& ready) {
    auto deadline = std::chrono::steady_clock::now() + timeout;
    for (bool first = true; !ready(); first = false) {
      if (const auto& outcome = current->outcome) return *outcome;
      if (limits.canceled()) return tl::unexpected(error{error::kind::canceled, "context canceled"});
      if (std::chrono::steady_clock::now() >= deadline)
        return tl::unexpected(error{error::kind::timeout, "i/o timeout"});
      int running = 0;
      const auto streamed = current->streamed;
      auto code = first ? CURLM_OK : curl_multi_poll(multi.get(), nullptr, 0, cancellation_poll.count(), nullptr);
      if (code == CURLM_OK) code = curl_multi_perform(multi.get(), &running);
      if (code != CURLM_OK) return tl::unexpected(error{error::kind::other, curl_multi_strerror(code)});
      transfer::collect_outcomes(multi.get());
      if (current->streamed != streamed) deadline = std::chrono::steady_clock::now() + timeout;
    }
    return {};
  }
};

session::session(tls::context trust, session_limits limits) : state_(new state{std::move(trust), std::move(limits)}) {}

session::~session() = default;

result<response_head> session::send(request what) {
  auto& s = *state_;
  if (const auto loaded = load_library(); !loaded)
    return tl::unexpected(error{error::kind::other, loaded.error().message()});
  if (!s.multi) s.multi = make_multi(4);
  const auto timeout = what.connect_timeout + s.limits.silence;
  s.current.reset(); // The previous transfer must release its connection first.
  s.current = std::make_unique<transfer>(s.multi.get(), nullptr, std::move(what), s.trust);
  s.consumed = 0;
  return s.wait(timeout, [&] { return s.current->head.has_value(); }).map([&] { return *s.current->head; });
}

result<std::size_t> session::read(std::span<char> into) {
  auto& s = *state_;
  auto& body = s.current->body;
  if (s.consumed == body.size()) {
    body.clear();
    s.consumed = 0;
  }
  if (auto more = s.wait(s.limits.silence, [&] { return !body.empty(); }); !more) return tl::unexpected(more.error());
  const auto count = body.copy(into.data(), into.size(), s.consumed);
  s.consumed += count;
  return count;
}

result<std::string> session::read_all(std::size_t bytes_max, std::chrono::milliseconds timeout) {
  auto& s = *state_;
  auto& body = s.current->body;
  body.erase(0, std::exchange(s.consumed, 0));
  if (auto all = s.wait(timeout, [&] { return body.size() > bytes_max; }); !all) return tl::unexpected(all.error());
  if (body.size() > bytes_max) return tl::unexpected(error{error::kind::other, "the response is too large"});
  return std::exchange(body, {});
}

} // namespace troupe::net::curl

#include "actors/kubelet/backup/rest_backend.hpp"
#include "actors/kubelet/backup/channel.hpp"
#include "net/http/client.hpp"
#include "net/http/loop.hpp"
#include "policies/api/json.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <future>

namespace troupe::actors::kubelet {

namespace {

class rest_backend final : public storage::restic::backend {
public:
  rest_backend(std::uint16_t port, std::string url_path, std::function<void()> while_waiting)
      : url_path_(std::move(url_path)), while_waiting_(std::move(while_waiting)),
        client_(net::http::client::make(
            loop_, {.host = "127.0.0.1", .port = port, .body_bytes_max = repository_file_bytes_max})) {}

  ~rest_backend() override {
    client_->close();
    loop_->stop();
  }

  std::vector<std::string> list(const std::string& type) override {
    const auto listing = api::parse_or_null(read(type + "/").value_or("[]"));
    if (!listing.is_array()) throw command_error("the control plane sent a malformed listing");
    std::vector<std::string> names;
    for (const auto& each : listing.get_array()) {
      // A file server may add files of its own.
      const auto name = api::string_at(each, {"name"});
      if (name.size() == 2 * text::sha256_size && std::ranges::all_of(name, text::is_hex)) names.emplace_back(name);
    }
    return names;
  }

  std::optional<std::string> read(const std::string& path) override {
    auto response = wait_for_response(send("GET", path, nullptr));
    if (response.status == 404) return std::nullopt;
    require_success(response);
    return std::move(response.body);
  }

  void write(const std::string& path, std::string content) override {
    flush();
    upload_ = send("POST", path, std::make_shared<const std::string>(std::move(content)));
  }

  void flush() override {
    if (upload_.valid()) require_success(wait_for_response(std::move(upload_)));
  }

private:
  using result = net::http::client_result<net::http::client_response>;

  static void require_success(const net::http::client_response& response) {
    if (response.status != 200)
      throw command_error(fmt::format("a request for the repository failed with status {}", response.status));
  }

  std::future<result> send(std::string method, const std::string& path, std::shared_ptr<const std::string> body) {
    const auto promise = std::make_shared<std::promise<result>>();
    auto future = promise->get_future();
    client_->send({.method = std::move(method),
                   .target = url_path_ + path,
                   .body = std::move(body),
                   .timeout = std::chrono::days(30)},
                  [promise](result response) { promise->set_value(std::move(response)); });
    return future;
  }

  net::http::client_response wait_for_response(std::future<result> pending) const {
    while (pending.wait_for(std::chrono::milliseconds(10)) != std::future_status::ready)
      while_waiting_();
    return unwrap(pending.get());
  }

  std::string url_path_;
  std::function<void()> while_waiting_;
  std::shared_ptr<net::http::loop> loop_ = net::http::loop::start("backup");
  std::shared_ptr<net::http::client> client_;
  std::future<result> upload_;
};

} // namespace

std::unique_ptr<storage::restic::backend> connect_rest_backend(std::uint16_t port, std::string url_path,
                                                               std::function<void()> while_waiting) {
  return std::make_unique<rest_backend>(port, std::move(url_path), std::move(while_waiting));
}

} // namespace troupe::actors::kubelet

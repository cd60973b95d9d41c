#include "net/devices/socket_server.hpp"
#include "net/asio/guard.hpp"
#include "net/process/fd.hpp"
#include "net/rpc/server.hpp"
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <spdlog/spdlog.h>
#include <stdexcept>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <thread>
#include <unistd.h>

namespace troupe::net::devices {

namespace {

constexpr std::size_t stream_backlog_bytes_max = std::size_t{8} << 20;

class streaming_call final : public rpc::callee, public socket_server::stream {
public:
  explicit streaming_call(std::shared_ptr<rpc::call> call) : call_(std::move(call)) {}

  void send(const std::vector<std::string>& messages) override {
    if (backlog_ > stream_backlog_bytes_max)
      return finish({rpc::code::resource_exhausted, "the client reads the stream too slowly"});
    std::string bytes;
    for (const auto& message : messages)
      bytes += rpc::prefixed(message);
    backlog_ += bytes.size();
    if (!bytes.empty()) call_->send(std::move(bytes));
  }
  void finish(const rpc::status& status) override { call_->finish(status); }
  [[nodiscard]] bool is_closed() const override { return call_->over(); }

private:
  // No streaming method has parameters, so the request is not read.
  void received(std::string_view) override {}
  void ended() override {}
  void written() override { backlog_ = 0; }

  std::shared_ptr<rpc::call> call_;
  std::atomic<std::size_t> backlog_{0}; ///< The bytes sent since the client last caught up
};

class unary_call final : public rpc::callee {
public:
  unary_call(std::shared_ptr<rpc::call> call, const socket_server::method& method)
      : call_(std::move(call)), method_(method) {}

  void received(std::string_view message) override {
    if (std::exchange(has_request_, true)) return;
    method_.handle(std::string(message), [call = call_](const socket_server::response& response) {
      if (!response) return call->finish(response.error());
      call->finish_with(rpc::prefixed(*response));
    });
  }
  void ended() override {
    if (!has_request_) call_->finish({rpc::code::invalid_argument, "the request has no message"});
  }

private:
  std::shared_ptr<rpc::call> call_;
  const socket_server::method& method_;
  bool has_request_ = false;
};

class listening_server final : public socket_server, rpc::service {
public:
  explicit listening_server(std::vector<method> methods) : methods_(std::move(methods)) {}
  ~listening_server() override {
    if (listener_) ::shutdown(listener_.number(), SHUT_RDWR); // This makes accept fail with EINVAL.
    if (acceptor_.joinable()) acceptor_.join();
    if (server_) server_->stop(std::chrono::milliseconds(0));
    // A successor may have replaced the socket.
    if (struct stat now{}; ::stat(path_.c_str(), &now) == 0 && now.st_ino == bound_.st_ino) ::unlink(path_.c_str());
  }

  error_or<> listen(const std::string& path) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.size() >= sizeof address.sun_path) return failure("the path of the socket is too long: " + path);
    path.copy(address.sun_path, path.size());
    path_ = path;
    listener_.reset(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    ::unlink(path.c_str());
    // The file that `bind` creates gets the mode of the socket.
    if (!listener_ || ::fchmod(listener_.number(), 0600) != 0 ||
        ::bind(listener_.number(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
        ::stat(path.c_str(), &bound_) != 0 || ::listen(listener_.number(), SOMAXCONN) != 0)
      return failure(error::from_errno("listen on " + path, errno));
    acceptor_ = std::thread([this] { accept_all(); });
    return {};
  }

private:
  [[nodiscard]] std::optional<int> find(std::string_view name) const override {
    const auto found = std::ranges::find(methods_, name, &method::path);
    return found == methods_.end() ? std::nullopt : std::optional(static_cast<int>(found - methods_.begin()));
  }
  [[nodiscard]] std::variant<answerer, rpc::status> open(int index, std::shared_ptr<rpc::call> call) override {
    const auto& target = methods_.at(static_cast<std::size_t>(index));
    if (!target.handle_stream) return answerer{std::make_shared<unary_call>(std::move(call), target), true};
    const auto responses = std::make_shared<streaming_call>(std::move(call));
    target.handle_stream(responses);
    return answerer{responses, false};
  }

  /// The server and its thread start with the first client, because most nodes never have one.
  void serve(int client) {
    if (!server_) {
      rpc::server_config config;
      config.where.listens = false;
      config.where.name = "devices";
      auto started = rpc::server::start(config, *this);
      if (!started) {
        ::close(client);
        throw std::runtime_error(started.error().message());
      }
      server_ = std::move(*started);
    }
    server_->adopt(client);
  }

  void accept_all() {
    for (;;) {
      if (const int client = ::accept4(listener_.number(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
          client >= 0) {
        guarded("devices", [&] { serve(client); });
      } else if (errno == EINVAL) {
        return;
      } else if (errno != EINTR && errno != ECONNABORTED) {
        spdlog::warn("devices: accept_failed socket={} error=\"{}\"", path_, std::strerror(errno));
        std::this_thread::sleep_for(std::chrono::seconds(1));
      }
    }
  }

  std::vector<method> methods_;
  std::string path_;
  struct stat bound_{};
  process::fd listener_;
  std::unique_ptr<rpc::server> server_;
  std::thread acceptor_;
};

} // namespace

error_or<std::unique_ptr<socket_server>> socket_server::open(const std::string& path, std::vector<method> methods) {
  auto server = std::make_unique<listening_server>(std::move(methods));
  if (auto listening = server->listen(path); !listening) return tl::unexpected(listening.error());
  return std::unique_ptr<socket_server>(std::move(server));
}

} // namespace troupe::net::devices

#include "net/devices/door.hpp"
#include "net/asio/guard.hpp"
#include "net/process/fd.hpp"
#include "net/rpc/server.hpp"
#include <cerrno>
#include <cstring>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <thread>
#include <unistd.h>

namespace troupe::net::devices {

namespace {

constexpr std::string_view register_path = "/v1beta1.Registration/Register";

std::string framed(const google::protobuf::MessageLite& message) {
  auto bytes = message.SerializeAsString();
  std::string out(rpc::prefix_bytes, '\0');
  rpc::write_prefix(out.data(), static_cast<std::uint32_t>(bytes.size()));
  return out + bytes;
}

/// One plugin that registers.
class registration final : public rpc::callee {
public:
  registration(std::shared_ptr<rpc::call> call, const door::judge& judge) : call_(std::move(call)), judge_(judge) {}
  void received(std::string_view message) override {
    ::v1beta1::RegisterRequest request;
    if (!request.ParseFromArray(message.data(), static_cast<int>(message.size())))
      return call_->finish({rpc::code::invalid_argument, "the message is not a valid RegisterRequest"});
    if (auto why = judge_(request); !why.empty()) return call_->finish({rpc::code::unknown, why});
    call_->finish_with(framed(::v1beta1::Empty{}));
  }
  void ended() override {}

private:
  std::shared_ptr<rpc::call> call_;
  const door::judge& judge_;
};

tl::unexpected<std::string> trouble(const std::string& what) {
  return tl::unexpected(what + ": " + std::strerror(errno));
}

} // namespace

struct door::impl final : rpc::service {
  explicit impl(judge j) : judges(std::move(j)) {}
  ~impl() override {
    if (listener) ::shutdown(listener.number(), SHUT_RDWR); // Wakes who waits for connections.
    if (accepting.joinable()) accepting.join();
    if (server) server->stop(std::chrono::milliseconds(0));
    if (!path.empty()) ::unlink(path.c_str());
  }

  [[nodiscard]] std::optional<int> find(std::string_view name) const override {
    return name == register_path ? std::optional(0) : std::nullopt;
  }
  [[nodiscard]] std::variant<answerer, rpc::status> open(int, std::shared_ptr<rpc::call> c) override {
    return answerer{std::make_shared<registration>(std::move(c), judges), true};
  }
  void accept_all() const {
    for (;;) {
      int n = ::accept4(listener.number(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
      if (n >= 0)
        guarded("devices", [&] { server->adopt(n); });
      else if (errno != EINTR && errno != ECONNABORTED)
        return;
    }
  }

  judge judges;
  std::string path;
  process::fd listener;
  std::unique_ptr<rpc::server> server;
  std::thread accepting;
};

door::door(std::unique_ptr<impl> i) : impl_(std::move(i)) {}
door::~door() = default;

tl::expected<std::unique_ptr<door>, std::string> door::open(const std::string& path, judge j) {
  auto made = std::make_unique<impl>(std::move(j));
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  if (path.size() >= sizeof at.sun_path) return tl::unexpected("the path of the socket is too long: " + path);
  std::memcpy(at.sun_path, path.c_str(), path.size() + 1);
  rpc::server_config config;
  config.where.listens = false;
  config.where.name = "devices";
  auto server = rpc::server::start(config, *made);
  if (!server) return tl::unexpected(server.error());
  made->server = std::move(*server);
  made->listener.reset(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!made->listener) return trouble("create a socket");
  ::unlink(path.c_str());
  // The file that `bind` creates gets the mode of the socket.
  if (::fchmod(made->listener.number(), 0600) != 0 ||
      ::bind(made->listener.number(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0)
    return trouble("listen on " + path);
  made->path = path;
  if (::listen(made->listener.number(), SOMAXCONN) != 0) return trouble("listen on " + path);
  made->accepting = std::thread([i = made.get()] { i->accept_all(); });
  return std::unique_ptr<door>(new door(std::move(made)));
}

} // namespace troupe::net::devices

#include "actors/runtime/sessions.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/runtime/backend.hpp"
#include "actors/runtime/embedded/log_pump.hpp"
#include "actors/runtime/embedded/stream_pump.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/netlink/namespace.hpp"
#include "net/netlink/socket_address.hpp"
#include <arpa/inet.h>
#include <cerrno>
#include <cstring>
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::actors::runtime {

using net::process::fd;

namespace {

/// Ends at once with a text on `status`.
class failed_pump final : public pump {
public:
  failed_pump(weak_handle<> session, std::string status) : pump(std::move(session)), status_(std::move(status)) {}
  void start() override { finish(status_); }
private:
  std::string status_;
};

/// The state as the last writer left it.
container_status status_of(const layout& where, const std::string& id) {
  container_record record;
  read_state(where.container(id), record);
  return record.status;
}

} // namespace

std::shared_ptr<pump> failed_session(weak_handle<> session, std::string status) {
  return std::make_shared<failed_pump>(std::move(session), std::move(status));
}

std::shared_ptr<pump> open_forward(const session_context& c, const session_request& r, weak_handle<> s) {
  auto port = r.what.port;
  auto& address = r.what.container;
  const auto there = text::parse_strict_ip(address);
  if (!address.empty() && !there)
    return std::make_shared<failed_pump>(s, "address " + address + ": missing port in address");
  auto failure = [&](std::string_view why) {
    if (!address.empty())
      return std::make_shared<failed_pump>(
          s, fmt::format("dial tcp {}: connect: {}", text::join_host_port(address, port), why));
    return std::make_shared<failed_pump>(
        s,
        fmt::format(
            "error forwarding port {0} to pod {1}, uid : failed to execute portforward in network namespace \"{2}\": "
            "failed to connect to localhost:{0} inside namespace \"{1}\", IPv4: dial tcp4 127.0.0.1:{0}: connect: {3}",
            port, r.sandbox, c.network(r.sandbox), why));
  };
  fd socket;
  int error = 0;
  auto connect = [&] {
    const std::vector<text::ip_address> loopbacks{INADDR_LOOPBACK,
                                                  text::ip_address::any(text::ip_family::ipv6).plus(1)};
    for (const auto& ip : there ? std::vector{*there} : loopbacks) {
      const net::netlink::socket_address target(ip, port);
      socket.reset(::socket(target.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
      // To one's own loopback the answer is immediate, unless the listener is overrun.
      timeval limit{.tv_sec = 2, .tv_usec = 0};
      ::setsockopt(socket.number(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
      if (::connect(socket.number(), target.get(), target.size()) == 0) return;
      if (error == 0) error = errno;
      socket.reset();
    }
  };
  auto pinned = c.network(r.sandbox);
  if (!r.sandbox.empty() && files::exists(pinned)) {
    if (auto entered = net::netlink::in_network(pinned, connect); !entered) return failure(entered.error().message());
  } else {
    // A missing namespace must not lead the client to the host's ports.
    sandbox_record pod;
    if (!r.sandbox.empty() && !(read_state(c.where.sandbox(r.sandbox), pod) && pod.status.config.host_network))
      return failure("the pod's network namespace was not found");
    connect(); // Host network.
  }
  if (!socket) return failure(error == ECONNREFUSED ? "connection refused" : std::strerror(error));
  timeval none{};
  ::setsockopt(socket.number(), SOL_SOCKET, SO_SNDTIMEO, &none, sizeof none);
  int on = 1;
  ::setsockopt(socket.number(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  stream_ends ends;
  ends.in = copy_of(socket);
  ends.out = std::move(socket);
  ends.socket = true;
  return std::make_shared<stream_pump>(c.io->context(), s, std::move(ends));
}

std::shared_ptr<pump> open_logs(const session_context& c, const session_request& r, weak_handle<> s) {
  auto& what = r.what;
  log_request request{.files = r.log_files, .tail_lines = what.tail_lines, .follow = what.follow};
  request.options.timestamps = what.timestamps;
  request.options.limit_bytes = what.limit_bytes;
  if (what.since_seconds >= 0) request.options.since = c.env->now() - std::chrono::seconds(what.since_seconds);
  if (!what.since_time.empty()) request.options.since = api::parse_time(what.since_time);
  request.exits = c.where.exits();
  request.running = [where = c.where, id = r.container] {
    return !files::exists(where.exit_file(id)) && status_of(where, id).state == container_state::running;
  };
  return std::make_shared<log_pump>(c.io->context(), s, c.notifier, std::move(request));
}

session_actor::behavior_type sessions(sessions_state::self_pointer self, std::shared_ptr<session_context> context) {
  tell_state(self, [where = context->where.containers()] { return api::json::object{{"containersIn", where}}; });
  return {[=](open_atom, const shared<session_request>& r, const caf::actor& client) -> caf::result<caf::actor> {
    auto kind = r->what.what;
    // Checked by the maker once more: it may end in between.
    bool needs_container = kind == streams::kind::exec || kind == streams::kind::attach;
    if (kind == streams::kind::exec && r->what.command.empty())
      return make_error(errc::invalid_argument, "you must specify at least 1 command for the container");
    if (needs_container && status_of(context->where, r->container).state != container_state::running)
      return make_error(errc::not_found, fmt::format("container \"{}\" is not running", r->what.container));
    auto make = [=](weak_handle<> s) -> std::shared_ptr<pump> {
      switch (kind) {
        case streams::kind::exec:
        case streams::kind::attach: return context->command(*r, s);
        case streams::kind::port_forward: return open_forward(*context, *r, s);
        case streams::kind::logs: break;
      }
      return open_logs(*context, *r, s);
    };
    return any_actor(self->spawn(session, context->io, make_pump(make), client)).handle();
  }};
}

} // namespace troupe::actors::runtime

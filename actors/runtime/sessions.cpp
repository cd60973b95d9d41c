#include "actors/runtime/sessions.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/runtime/backend.hpp"
#include "actors/runtime/embedded/connecting_pump.hpp"
#include "actors/runtime/embedded/container_log_writer.hpp"
#include "actors/runtime/embedded/log_pump.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/netlink/namespace.hpp"
#include "net/netlink/socket_address.hpp"
#include "policies/api/status.hpp"
#include "policies/text/encoding.hpp"
#include <arpa/inet.h>
#include <cerrno>
#include <cstring>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::actors::runtime {

using streams::channel;

void pump::tell(pump_event e) const { session_.notify(event_atom::value, std::move(e)); }
void pump::say(channel c, std::string bytes) const { tell({pump_event::kind::data, c, std::move(bytes), 0}); }
void pump::finish(std::string status) const {
  tell({pump_event::kind::finished, channel::status, std::move(status), 0});
}

std::string success_status() { return R"({"metadata":{},"status":"Success"})"; }

std::string exit_status(const std::vector<std::string>& command, int code) {
  if (code == 0) return success_status();
  api::json::object doc{
    {"metadata", api::json::object{}},
    {"status", "Failure"},
    {"message", fmt::format("command terminated with non-zero exit code: error executing command [{}], exit code {}",
                            fmt::join(command, " "), code)},
    {"reason", "NonZeroExitCode"},
    {"details", api::json::object{{"causes", api::json::array{api::json::object{{"reason", "ExitCode"},
                                                                               {"message", fmt::to_string(code)}}}}}}};
  return text::valid_utf8(api::json::serialize(doc));
}

std::string failure_status(std::string_view why) { return api::json::serialize(api::internal_error(why).document()); }

namespace {

void on_event(session_state::self_pointer self, const caf::actor& client, const pump_event& e) {
  switch (e.what) {
    case pump_event::kind::data: self->send_untyped(client, data_atom::value, e.channel, e.bytes); return;
    case pump_event::kind::credit: self->send_untyped(client, credit_atom::value, e.credit); return;
    case pump_event::kind::closed: self->send_untyped(client, close_atom::value, e.channel); return;
    case pump_event::kind::finished: break;
  }
  if (!e.bytes.empty()) self->send_untyped(client, data_atom::value, channel::status, e.bytes);
  self->send_untyped(client, close_atom::value, channel::status);
  // The session exits only after the client's end has. Across a link, the notice of an exit can overtake the last data.
}

std::pair<int, int> parse_size(const std::string& text) {
  boost::system::error_code ec;
  auto doc = api::json::parse(text, ec);
  if (ec) return {0, 0};
  constexpr std::int64_t limit = 65535;
  auto number = [&](std::string_view name) {
    return static_cast<int>(std::clamp<std::int64_t>(api::int_at(doc, {name}), 0, limit));
  };
  return {number("Width"), number("Height")};
}

} // namespace

pump_session_actor::behavior_type session(session_state::self_pointer self, std::shared_ptr<io_thread> io,
                                          make_pump make, caf::actor client) {
  self->monitor(client);
  self->set_down_handler([=](caf::down_msg&) { self->quit(); });
  // The pump comes to be, works and ends on the io thread; only the pointer's place is shared.
  auto holder = std::make_shared<std::shared_ptr<pump>>();
  io->post([=, owner = weak_handle<>(self->core().subscriber())] {
    *holder = make(owner);
    (*holder)->start();
  });
  auto with = [=](auto work) {
    io->post([=] {
      if (*holder) work(**holder);
    });
  };
  self->attach_functor([=](const caf::error&) {
    io->post([=] {
      if (*holder) (*holder)->stop();
      holder->reset();
    });
  });
  // Not the client itself: this outlives the behavior, and the client may hold this actor.
  tell_state(self, [id = client ? client.id() : 0] { return api::json::object{{"client", id}}; });
  return {
    [=](event_atom, const pump_event& e) { on_event(self, client, e); },
    [=](data_atom, channel c, const std::string& bytes) {
      if (c == channel::in) {
        with([bytes](pump& p) { p.input(bytes); });
      } else if (c == channel::resize) {
        auto [width, height] = parse_size(bytes);
        if (width > 0 && height > 0) with([=](pump& p) { p.resize(width, height); });
      }
    },
    [=](credit_atom, std::uint32_t bytes) { with([=](pump& p) { p.grant(bytes); }); },
    [=](close_atom, channel c) {
      if (c == channel::in) with([](pump& p) { p.end_input(); });
      // Without its status channel the client does not wait for the end.
      if (c == channel::status) self->quit();
    },
  };
}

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
  const auto context =
      address.empty()
          ? fmt::format("error forwarding port {0} to pod {1}, uid : failed to execute portforward in network "
                        "namespace \"{2}\": failed to connect to localhost:{0} inside namespace \"{1}\", IPv4: dial "
                        "tcp4 127.0.0.1:{0}: connect: ",
                        port, r.sandbox, c.network(r.sandbox))
          : fmt::format("dial tcp {}: connect: ", text::join_host_port(address, port));
  const auto failure = [&](const std::string& reason) { return failed_session(s, context + reason); };
  std::deque<connect_target> targets;
  int error = 0;
  const auto open_sockets = [&] {
    const std::vector<text::ip_address> loopbacks{INADDR_LOOPBACK,
                                                  text::ip_address::any(text::ip_family::ipv6).plus(1)};
    for (const auto& ip : there ? std::vector{*there} : loopbacks) {
      const net::netlink::socket_address target(ip, port);
      if (net::process::fd socket{::socket(target.family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)})
        targets.push_back({std::move(socket), target});
      else
        error = errno;
    }
  };
  auto pinned = c.network(r.sandbox);
  if (!r.sandbox.empty() && files::exists(pinned)) {
    if (auto entered = net::netlink::in_network(pinned, open_sockets); !entered)
      return failure(entered.error().message());
  } else {
    // A missing namespace must not lead the client to the host's ports.
    sandbox_record pod;
    if (!r.sandbox.empty() && !(read_state(c.where.sandbox(r.sandbox), pod) && pod.status.config.host_network))
      return failure("the pod's network namespace was not found");
    open_sockets(); // Host network.
  }
  if (targets.empty()) return failure(std::strerror(error));
  return std::make_shared<connecting_pump>(c.io->context(), s, std::move(targets), [context](int cause) {
    return context + (cause == ECONNREFUSED ? "connection refused" : std::strerror(cause));
  });
}

std::shared_ptr<pump> open_logs(const session_context& c, const session_request& r, weak_handle<> s) {
  auto& what = r.what;
  log_request request{.tail_lines = what.tail_lines, .follow = what.follow};
  if (!r.log_files.empty()) request.path = r.log_files.back();
  request.options.timestamps = what.timestamps;
  request.options.limit_bytes = what.limit_bytes;
  if (what.since_seconds >= 0) request.options.since = c.env->now() - std::chrono::seconds(what.since_seconds);
  if (!what.since_time.empty()) request.options.since = api::parse_time(what.since_time);
  request.exit_signals = {c.where.exits(), c.where.container(r.container)};
  request.running = [where = c.where, id = r.container] {
    if (files::exists(where.exit_file(id)) && !container_log_writer(where.container(id)).is_writing()) return false;
    return status_of(where, id).state == container_state::running;
  };
  return std::make_shared<log_pump>(c.io->context(), s, c.notifier, std::move(request));
}

session_actor::behavior_type sessions(sessions_state::self_pointer self, std::shared_ptr<session_context> context) {
  tell_state(self, [self, where = context->where.containers()] {
    return api::json::object{{"containersIn", where}, {"open", self->state.open.size()}};
  });
  self->set_down_handler([self](caf::down_msg& down) {
    if (const auto ended = self->state.open.extract(down.source.id()))
      self->state.limits.release(ended.mapped().first, ended.mapped().second);
  });
  return {[=](open_atom, const shared<session_request>& r, const caf::actor& client) -> caf::result<caf::actor> {
    auto kind = r->what.what;
    // Checked by the maker once more: it may end in between.
    bool needs_container = kind == streams::kind::exec || kind == streams::kind::attach;
    if (kind == streams::kind::exec && r->what.command.empty())
      return make_error(errc::invalid_argument, "you must specify at least 1 command for the container");
    if (needs_container && status_of(context->where, r->container).state != container_state::running)
      return make_error(errc::not_found, fmt::format("container \"{}\" is not running", r->what.container));
    using policies::oci::session_class;
    const auto counted_as = kind == streams::kind::exec ? session_class::exec : session_class::stream;
    // A proxy session has no sandbox, and `what.container` is its address.
    const auto pod = r->sandbox.empty() ? r->what.container : r->sandbox;
    if (const auto admitted = self->state.limits.acquire(counted_as, pod); !admitted)
      return make_error(errc::overloaded, admitted.error().message());
    auto make = [=](weak_handle<> s) -> std::shared_ptr<pump> {
      switch (kind) {
        case streams::kind::exec:
        case streams::kind::attach: return context->command(*r, s);
        case streams::kind::port_forward: return open_forward(*context, *r, s);
        case streams::kind::logs: break;
      }
      return open_logs(*context, *r, s);
    };
    const auto opened = self->spawn(session, context->io, make_pump(make), client);
    self->state.open[opened.id()] = {counted_as, pod};
    self->monitor(opened);
    return any_actor(opened).handle();
  }};
}

} // namespace troupe::actors::runtime

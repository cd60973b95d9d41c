#include "actors/apiserver/sessions/forward_session.hpp"
#include "actors/apiserver/sessions/stream_session.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/streams/interface.hpp"

namespace troupe::actors::apiserver {

namespace {

namespace wire = net::streams;

using forwarded_actor = duplex_session_actor::extend<
    /// The client has half-closed the connection.
    caf::reacts_to<input_end_atom>>;

/// One forwarded connection: bytes between the client's pair of streams and a socket in the pod.
struct connection_state {
  static inline const char* name = "forwarded";
  using self_pointer = stateful<connection_state, forwarded_actor::base>*;
  explicit connection_state(self_pointer s) : self(s) {}

  self_pointer self;
  session_config config;
  wire::forwarded_connection_ptr wire_end;
  caf::actor peer;
  streams::outgoing input; ///< from the client; waits until the kubelet's end is there
  bool client_ended = false;
  std::string failure;
  std::uint32_t owed = 0;
  bool paused = false;

  task<> open(std::uint16_t port) {
    streams::request wanted;
    wanted.what = streams::kind::port_forward;
    wanted.ns = config.request.what.ns;
    wanted.pod = config.request.what.name;
    wanted.port = port;
    const auto opened = co_await open_kubelet(self->core(), config, wanted);
    if (!opened) {
      wire_end->fail(opened.error().message);
      co_return self->quit();
    }
    peer = *opened;
    self->monitor(peer);
    send_input();
  }
  void from_client(std::string bytes) {
    input.push(std::move(bytes));
    send_input();
  }
  void send_input() {
    if (peer) {
      while (auto bytes = input.next())
        self->send_untyped(peer, data_atom::value, streams::channel::in, std::move(*bytes));
      if (input.empty() && std::exchange(client_ended, false))
        self->send_untyped(peer, close_atom::value, streams::channel::in);
    }
    if (paused == input.full()) return;
    paused = input.full();
    if (paused) wire_end->pause();
    else wire_end->resume();
  }
  void from_node(streams::channel from, const std::string& bytes) {
    if (from == streams::channel::status) {
      append_node_status(failure, bytes);
      return;
    }
    auto pending = wire_end->write(bytes);
    if (!pending) return self->quit();
    owed += static_cast<std::uint32_t>(bytes.size());
    if (*pending < pending_high) drained();
  }
  void drained() {
    if (owed > 0 && peer) self->send_untyped(peer, credit_atom::value, std::exchange(owed, 0));
  }
  void close() {
    if (failure.empty()) wire_end->end();
    else wire_end->fail(failure);
    if (paused) wire_end->resume();
    self->quit();
  }
  void grant(std::uint32_t bytes) {
    input.grant(bytes);
    send_input();
  }
};

api::json::object describe(const connection_state& s, std::uint16_t port) {
  auto out = describe(s.config);
  out["port"] = port;
  out["kubeletEnd"] = s.peer ? s.peer.id() : 0;
  out["clientPaused"] = s.paused;
  out["inputWaits"] = !s.input.empty();
  out["owedBytes"] = s.owed;
  out["failure"] = s.failure;
  return out;
}

forwarded_actor::behavior_type connection(connection_state::self_pointer self, session_config config,
                                          std::uint16_t port, wire::forwarded_connection_ptr end) {
  self->state.config = std::move(config);
  self->state.wire_end = std::move(end);
  const weak_handle<forwarded_actor> me(self);
  self->state.wire_end->on_drained([me] { me.notify(drained_atom::value); });
  self->set_down_handler([=](caf::down_msg&) {
    if (self->state.failure.empty()) self->state.failure = node_lost_message;
    self->state.close();
  });
  start_task(self->state.open(port));
  tell_state(self, [self, port] { return describe(self->state, port); });
  return {
    [=](data_atom, streams::channel from, const std::string& bytes) { self->state.from_node(from, bytes); },
    [=](close_atom, streams::channel which) {
      // The target's end of output ends the connection, as a closed socket does.
      if (which == streams::channel::out || which == streams::channel::status) self->state.close();
    },
    [=](credit_atom, std::uint32_t bytes) { self->state.grant(bytes); },
    [=](input_atom, std::string& bytes) { self->state.from_client(std::move(bytes)); },
    [=](input_end_atom) {
      self->state.client_ended = true;
      self->state.send_input();
    },
    [=](drained_atom) { self->state.drained(); },
    [=](hangup_atom) {
      if (self->state.paused) self->state.wire_end->resume();
      self->quit();
    },
  };
}

} // namespace

void forward_session_state::open() {
  const weak_handle<forward_session_actor> me(self);
  wire::forward_acceptor acceptor;
  // Runs on an I/O thread: the connection's actor is spawned there, so that its address is known to the callbacks.
  acceptor.on_connection = [config = config, system = &self->system()](std::uint16_t port,
                                                                       wire::forwarded_connection_ptr end) {
    auto actor = system->spawn(connection, config, port, std::move(end));
    const weak_handle<forwarded_actor> address(actor);
    // The last callback drops this handle; until then the actor must be there to take what comes.
    wire::forward_callbacks c;
    c.on_data = [actor](std::string_view bytes) { actors::notify(actor, input_atom::value, std::string(bytes)); };
    c.on_end = [address] { address.notify(input_end_atom::value); };
    c.on_close = [address] { address.notify(hangup_atom::value); };
    return c;
  };
  acceptor.on_close = [me] { me.notify(hangup_atom::value); };
  auto ok = wire::accept_port_forward(config.exchange->request, config.exchange->responder, std::move(acceptor));
  if (ok) return;
  respond_refusal(config.exchange->responder, ok.error());
  self->quit();
}

forward_session_actor::behavior_type forward_session(forward_session_state::self_pointer self, session_config config) {
  self->state.config = std::move(config);
  self->state.open();
  tell_state(self, [self] { return describe(self->state.config); });
  return {[=](hangup_atom) { self->quit(); }};
}

} // namespace troupe::actors::apiserver

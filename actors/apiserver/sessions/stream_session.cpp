#include "actors/apiserver/sessions/stream_session.hpp"
#include "actors/apiserver/sessions/session_ends.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/api/untrusted_json.hpp"

namespace troupe::actors::apiserver {

namespace {

namespace wire = net::streams;

/// What the client does becomes mail of the session.
wire::remote_callbacks callbacks_of(const weak_handle<stream_session_actor>& me) {
  wire::remote_callbacks c;
  c.on_data = [me](wire::channel from, std::string_view bytes) {
    me.notify(input_atom::value, static_cast<streams::channel>(from), std::string(bytes));
  };
  c.on_end = [me](wire::channel from) { me.notify(input_end_atom::value, static_cast<streams::channel>(from)); };
  c.on_close = [me] { me.notify(hangup_atom::value); };
  return c;
}

/// Clients decode the Status and print its message, so the escapes in a node's JSON must not yield control characters.
std::string status_for_client(const std::string& from_node) {
  if (from_node.empty()) return R"({"metadata":{},"status":"Success"})";
  const auto parsed = api::parse_untrusted(from_node);
  return api::json::serialize(parsed ? *parsed : api::internal_error(from_node).document());
}

/// Sends a failure Status. Dropping the connection is not enough: SPDY clients would exit with code 0.
void report_lost_node(stream_session_state& s) {
  s.remote->finish(api::json::serialize(api::internal_error(node_lost_message).document()));
  s.self->quit();
}

} // namespace

void stream_session_state::refuse(const api::status& s) {
  respond_status(config.exchange->responder, s);
  self->quit();
}

task<> stream_session_state::open() {
  auto parsed = stream_request_of(config.request);
  if (!parsed) co_return refuse(parsed.error());
  wanted = std::move(*parsed);
  const auto opened = co_await open_kubelet(self->core(), config, wanted);
  if (!opened) co_return refuse(opened.error());
  peer = *opened;
  self->monitor(peer);
  upgrade();
}

void stream_session_state::upgrade() {
  const weak_handle<stream_session_actor> me(self);
  wire::remote_acceptor acceptor;
  acceptor.on_ready = [me](wire::remote_streams_ptr ready) {
    ready->on_drained([me] { me.notify(drained_atom::value); });
    me.notify(upgraded_atom::value, std::move(ready));
    return callbacks_of(me);
  };
  acceptor.on_failed = [me](std::string_view) { me.notify(hangup_atom::value); };
  auto ok = wire::accept_remote(config.exchange->request, config.exchange->responder,
                                {wanted.in, wanted.out, wanted.err, wanted.tty}, std::move(acceptor));
  if (ok) return;
  respond_refusal(config.exchange->responder, ok.error());
  self->quit();
}

void stream_session_state::hold_early(streams::channel to, const std::string& bytes) {
  early_bytes += bytes.size() + 1; // Empty messages take memory too.
  if (early_bytes > early_output_max) return self->quit();
  early.emplace_back(to, bytes);
}

void stream_session_state::from_node(streams::channel to, const std::string& bytes) {
  if (to == streams::channel::status) {
    append_node_status(status, bytes);
    return;
  }
  if (settling) return hold_early(to, bytes);
  auto pending = remote->write(static_cast<wire::channel>(to), bytes);
  if (!pending) return self->quit();
  owed += static_cast<std::uint32_t>(bytes.size());
  if (*pending < pending_high) drained();
}

void stream_session_state::drained() {
  if (owed > 0 && peer) self->send_untyped(peer, credit_atom::value, std::exchange(owed, 0));
}

void stream_session_state::node_closed(streams::channel which) {
  if (which != streams::channel::status) return;
  if (settling) return hold_early(streams::channel::status, {}); // The client gets the status once it is ready.
  remote->finish(status_for_client(status));
  self->quit();
}

void stream_session_state::start(const net::streams::remote_streams_ptr& ready) {
  remote = ready;
  auto wait = remote->settling_time();
  if (wait.count() == 0) settled();
  else self->after("client_settled", wait, [this] { settled(); });
}

void stream_session_state::settled() {
  if (!remote || !std::exchange(settling, false)) return;
  remote->greet();
  for (auto& [to, bytes] : std::exchange(early, {}))
    if (to == streams::channel::status) return node_closed(to);
    else from_node(to, bytes);
  if (node_gone) report_lost_node(*this);
}

void stream_session_state::from_client(streams::channel from, std::string bytes) {
  settled();
  if (!peer) return;
  // The new size of a terminal overtakes what was typed before it.
  if (from != streams::channel::in) return self->send_untyped(peer, data_atom::value, from, std::move(bytes));
  input.push(std::move(bytes));
  send_input();
}

void stream_session_state::send_input() {
  while (auto bytes = input.next()) self->send_untyped(peer, data_atom::value, streams::channel::in, std::move(*bytes));
  if (input.empty() && std::exchange(input_ended, false))
    self->send_untyped(peer, close_atom::value, streams::channel::in);
  if (!remote || paused == input.full()) return;
  paused = input.full();
  if (paused) remote->pause();
  else remote->resume();
}

void stream_session_state::client_closed(streams::channel which) {
  settled();
  if (!peer) return;
  if (which != streams::channel::in) return self->send_untyped(peer, close_atom::value, which);
  input_ended = true;
  send_input();
}

namespace {

api::json::object describe(const stream_session_state& s) {
  auto out = describe(s.config);
  out["kubeletEnd"] = s.peer ? s.peer.id() : 0;
  out["clientReady"] = !s.settling;
  out["clientPaused"] = s.paused;
  out["inputWaits"] = !s.input.empty();
  out["outputWaits"] = s.early.size();
  out["owedBytes"] = s.owed;
  return out;
}

} // namespace

stream_session_actor::behavior_type stream_session(stream_session_state::self_pointer self, session_config config) {
  self->state.config = std::move(config);
  self->set_down_handler([=](caf::down_msg&) {
    self->state.node_gone = true;
    if (!self->state.settling) report_lost_node(self->state);
  });
  start_task(self->state.open());
  tell_state(self, [self] { return describe(self->state); });
  return {
    [=](upgraded_atom, const wire::remote_streams_ptr& ready) { self->state.start(ready); },
    [=](data_atom, streams::channel to, const std::string& bytes) { self->state.from_node(to, bytes); },
    [=](close_atom, streams::channel which) { self->state.node_closed(which); },
    [=](credit_atom, std::uint32_t bytes) {
      self->state.input.grant(bytes);
      self->state.send_input();
    },
    [=](input_atom, streams::channel from, std::string& bytes) { self->state.from_client(from, std::move(bytes)); },
    [=](input_end_atom, streams::channel from) { self->state.client_closed(from); },
    [=](drained_atom) { self->state.drained(); },
    [=](hangup_atom) { self->quit(); },
  };
}

} // namespace troupe::actors::apiserver

#include "actors/apiserver/sessions/log_session.hpp"
#include "actors/apiserver/sessions/session_ends.hpp"
#include "actors/framework/base/inspect.hpp"

namespace troupe::actors::apiserver {

namespace {
/// More than this waiting for the client's socket holds the kubelet back.
constexpr std::size_t unsent_high = 128 * 1024;
} // namespace

task<> log_session_state::open() {
  auto& x = *config.exchange;
  const auto reject = [this, &x](const api::status& error) {
    respond_status(x.responder, error);
    self->quit();
  };
  const auto wanted = stream_request_of(config.request);
  if (!wanted) co_return reject(wanted.error());
  const auto opened = co_await open_kubelet(self->core(), config, *wanted);
  if (!opened) co_return reject(opened.error());
  peer = *opened;
  self->monitor(peer);
  auto begun =
      net::streams::long_answer::bytes(x.request, x.responder, answer_headers("text/plain"), ending_of(self->core()));
  if (!begun) {
    respond_refusal(x.responder, begun.error());
    co_return self->quit();
  }
  stream = std::move(*begun);
  stream.on_drained([me = weak_handle<output_session_actor>(self)] { me.notify(drained_atom::value); });
  if (!early.empty()) data(std::exchange(early, {}));
  if (ended) close();
}

void log_session_state::data(const std::string& bytes) {
  // The lines may overtake the answer that the kubelet's end is open: it came by way of two actors more.
  if (!stream) {
    if (early.size() + bytes.size() > early_output_max) return self->quit();
    early += bytes;
    return;
  }
  auto pending = stream.write(bytes);
  if (!pending) return self->quit();
  owed += static_cast<std::uint32_t>(bytes.size());
  if (*pending < unsent_high) drained();
}

void log_session_state::drained() {
  if (owed > 0 && peer) self->send_untyped(peer, credit_atom::value, std::exchange(owed, 0));
}

void log_session_state::close() {
  ended = true;
  if (!stream) return;
  stream.finish();
  self->quit();
}

namespace {

api::json::object describe(const log_session_state& s) {
  auto out = describe(s.config);
  out["kubeletEnd"] = s.peer ? s.peer.id() : 0;
  out["ended"] = s.ended;
  out["unsentBytes"] = s.early.size() + s.stream.pending();
  out["owedBytes"] = s.owed;
  return out;
}

} // namespace

output_session_actor::behavior_type log_session(log_session_state::self_pointer self, session_config config) {
  self->state.config = std::move(config);
  self->set_down_handler([=](caf::down_msg&) {
    // The log is incomplete, so the response must not end like a complete one.
    self->state.stream.abort();
    self->quit();
  });
  start_task(self->state.open());
  tell_state(self, [self] { return describe(self->state); });
  return {
    // As with the kubelet, an error on `status` follows the lines in the response body.
    [=](data_atom, streams::channel, const std::string& bytes) { self->state.data(bytes); },
    [=](close_atom, streams::channel which) {
      if (which == streams::channel::status) self->state.close();
    },
    [=](credit_atom, std::uint32_t) {},
    [=](drained_atom) { self->state.drained(); },
  };
}

} // namespace troupe::actors::apiserver

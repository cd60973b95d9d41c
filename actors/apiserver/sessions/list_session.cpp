#include "actors/apiserver/sessions/list_session.hpp"
#include "actors/apiserver/sessions/client_end.hpp"
#include "actors/framework/base/inspect.hpp"

namespace troupe::actors::apiserver {

void list_session_state::open(std::shared_ptr<list_response> wanted) {
  response = std::move(wanted);
  const auto& exchange = *response->exchange;
  if (exchange.request.fields.has_token("accept-encoding", "gzip")) {
    gzip.emplace();
    response->fields.set("Content-Encoding", "gzip");
    response->fields.add("Vary", "Accept-Encoding");
  }
  // A part ends with a whole object, and only one part is pending, so the server's limit for streams is not needed.
  stream = exchange.responder.stream(200, std::move(response->fields), SIZE_MAX);
  const weak_handle<> me(self);
  stream.on_close(ending_of(me));
  stream.on_drained([me] { me.notify(tick_atom::value); });
  self->send(self, tick_atom::value);
  self->delayed_send(self, stall_timeout, status_atom::value);
}

void list_session_state::send_next() {
  constexpr std::size_t part_bytes = 256 << 10;
  if (stream.pending() > 0) return;
  auto part = response->encoder.next(part_bytes);
  const bool last = response->encoder.done();
  if (gzip) part = gzip->write(part, last);
  ++parts;
  const auto pending = part.empty() ? std::optional<std::size_t>(0) : stream.write(std::move(part));
  if (last) stream.finish();
  if (last || !pending) return self->quit();
  if (*pending == 0) self->send(self, tick_atom::value);
}

void list_session_state::check_progress() {
  if (std::exchange(parts_at_last_check, parts) != parts)
    return self->delayed_send(self, stall_timeout, status_atom::value);
  stream.abort();
  self->quit();
}

caf::behavior list_session(list_session_state::self_pointer self, std::shared_ptr<list_response> response) {
  self->state.open(std::move(response));
  tell_state(self, [self] {
    return api::json::object{{"parts", self->state.parts}, {"unsentBytes", self->state.stream.pending()}};
  });
  return {
      [self](tick_atom) { self->state.send_next(); },
      [self](status_atom) { self->state.check_progress(); },
  };
}

} // namespace troupe::actors::apiserver

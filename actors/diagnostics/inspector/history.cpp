#include "actors/diagnostics/inspector/inspector.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>

// The load of the last hours, for plots.
namespace troupe::actors::inspector {

namespace {

policies::metrics::load_history::moment moment_of(inspector_state::self_pointer self) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(self->clock().now().time_since_epoch());
}

} // namespace

void inspector_state::note_load() {
  history.add(moment_of(self), config.read_load());
  self->delayed_send(self, history.pause(), tick_atom::value);
}

api::json::object inspector_state::history_of(const api::json::object& question) const {
  constexpr auto longest = std::chrono::duration_cast<std::chrono::minutes>(policies::metrics::load_history::kept);
  std::chrono::minutes span(api::int_at(question, {"minutes"}));
  auto out = history.document(moment_of(self), span.count() > 0 ? std::min(span, longest) : longest);
  out["node"] = config.node_id;
  out["name"] = config.node_name;
  return out;
}

} // namespace troupe::actors::inspector

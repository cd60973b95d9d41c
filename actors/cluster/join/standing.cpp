#include "actors/cluster/join/standing.hpp"
#include "actors/framework/base/inspect.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

void standing_state::linked(bool to_control_plane) {
  if (doubtful == !to_control_plane) return;
  doubtful = !to_control_plane;
  told = false;
  pause = config.pause_min;
  if (doubtful && !waiting) start_task(ask());
}

task<> standing_state::ask() {
  if (std::exchange(busy, true)) co_return;
  const auto status = co_await config.ask(self->core());
  answered(status);
}

void standing_state::again(caf::timespan after) {
  waiting = true;
  self->delayed_send(self, after, retry_atom::value);
}

void standing_state::answered(standing s) {
  busy = false;
  if (s != standing::unanswered) config.unrecorded = s == standing::unrecorded;
  if (!doubtful && !config.unrecorded) return;
  if (s == standing::cloned) return config.cloned();
  if (s == standing::removed) {
    if (told || config.grace.count() == 0) return config.removed();
    spdlog::error("standing: removed grace_ms={}",
                  std::chrono::duration_cast<std::chrono::milliseconds>(config.grace).count());
    told = true;
    return again(config.grace);
  }
  told = false;
  if (s == standing::alone) return;
  again(pause);
  pause = std::min(pause * 2, config.pause_max);
}

caf::behavior watch_standing(standing_state::self_pointer self, standing_config config) {
  self->state.config = std::move(config);
  self->state.pause = self->state.config.pause_min;
  self->state.again(self->state.pause);
  tell_state(self, [self] {
    auto& s = self->state;
    return api::json::object{{"linked", !s.doubtful}, {"asking", s.busy}, {"removed", s.told}};
  });
  return {
      [=](peer_atom, bool to_control_plane) { self->state.linked(to_control_plane); },
      [=](retry_atom) {
        self->state.waiting = false;
        if (self->state.doubtful || self->state.config.unrecorded) start_task(self->state.ask());
      },
  };
}

} // namespace troupe::actors::join

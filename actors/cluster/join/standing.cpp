#include "actors/cluster/join/standing.hpp"
#include "actors/framework/base/inspect.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

void standing_state::linked(bool to_control_plane) {
  if (doubtful == !to_control_plane) return;
  doubtful = !to_control_plane;
  told = false;
  retries = 0;
  if (doubtful && !timer.is_pending()) start_task(ask());
  // Routes to this node's pods depend on its recorded address, so the report must not wait for a long backoff.
  if (!doubtful && config.unrecorded) timer.restart(config.pause_min);
}

task<> standing_state::ask() {
  if (std::exchange(busy, true)) co_return;
  const auto status = co_await config.ask(self->core());
  answered(status);
}

void standing_state::on_timer() {
  if (doubtful || config.unrecorded) start_task(ask());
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
    return timer.restart(config.grace);
  }
  told = false;
  if (s == standing::alone) return;
  timer.restart(policies::queueing::backoff_delay(config.pause_min, config.pause_max, retries++));
}

standing_actor::behavior_type watch_standing(standing_state::self_pointer self, standing_config config) {
  self->state.config = std::move(config);
  self->state.timer.restart(self->state.config.pause_min);
  tell_state(self, [self] {
    auto& s = self->state;
    return api::json::object{{"linked", !s.doubtful}, {"asking", s.busy}, {"removed", s.told}};
  });
  return {
      [=](peer_atom, bool to_control_plane) { self->state.linked(to_control_plane); },
  };
}

} // namespace troupe::actors::join

#include "actors/cluster/join/standing.hpp"
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

namespace {

struct question_state {
  static inline const char* name = "standing_question";
};

} // namespace

void standing_state::linked(bool to_control_plane) {
  if (doubtful == !to_control_plane) return;
  doubtful = !to_control_plane;
  told = false;
  pause = config.pause_min;
  if (doubtful && !waiting) ask();
}

void standing_state::ask() {
  if (std::exchange(busy, true)) return;
  auto helper = spawn_blocking(*self, *env, [ask = config.ask, to = caf::actor(self)](stateful<question_state>*) {
    actors::notify(to, exited_atom::value, static_cast<int>(ask()));
  });
  fail_with(helper, self->address());
}

void standing_state::again(caf::timespan after) {
  waiting = true;
  self->delayed_send(self, after, retry_atom::value);
}

void standing_state::answered(standing s) {
  busy = false;
  if (s != standing::unanswered) config.unrecorded = s == standing::unrecorded;
  if (!doubtful && !config.unrecorded) return;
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

caf::behavior watch_standing(standing_state::self_pointer self, environment_ptr env, standing_config config) {
  self->state.env = std::move(env);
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
        if (self->state.doubtful || self->state.config.unrecorded) self->state.ask();
      },
      [=](exited_atom, int answer) { self->state.answered(static_cast<standing>(answer)); },
  };
}

} // namespace troupe::actors::join

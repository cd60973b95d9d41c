#include "actors/cluster/join/standing.hpp"
#include "actors/framework/base/completion.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/history.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

task<> standing_state::run() {
  co_await wait(config.pause_min); // The links need a moment.
  for (;;) {
    while (!must_check_in())
      co_await wait(std::nullopt);
    const auto history = histories;
    const auto status = co_await config.ask(self->core());
    if (status != standing::unanswered && history == histories) config.unrecorded = status == standing::unrecorded;
    if (!must_check_in()) continue;

    if (status == standing::cloned) co_return config.cloned();
    const bool confirms_removal = std::exchange(is_removal_pending, status == standing::removed);
    if (status == standing::removed) {
      if (confirms_removal || config.grace.count() == 0) co_return config.removed();
      spdlog::error("standing: removed grace_ms={}",
                    std::chrono::duration_cast<std::chrono::milliseconds>(config.grace).count());
      co_await wait(config.grace);
    } else if (status == standing::alone) {
      co_await wait(std::nullopt);
    } else {
      co_await wait(policies::queueing::backoff_delay(config.pause_min, config.pause_max, retries++));
    }
  }
}

void standing_state::set_linked(bool linked) {
  if (std::exchange(is_linked, linked) == linked) return;
  is_removal_pending = false;
  retries = 0;
  if (!timer.is_pending()) return end_wait();
  // Routes to this node's pods depend on its recorded address, so the report must not wait for a long backoff.
  if (is_linked && config.unrecorded) timer.restart(config.pause_min);
}

/// The new history may lack this node's address, or the generation of its placement. A node never goes back to an older
/// placement, so the check-in must make the store overtake it.
void standing_state::history_changed() {
  if (++histories == 1) return; // The node has checked in at its start.
  config.unrecorded = true;
  retries = 0;
  if (resume && !is_removal_pending) timer.restart(config.pause_min);
}

task<> standing_state::wait(std::optional<caf::timespan> timeout) {
  completion<> ended;
  resume = ended.callback();
  if (timeout) timer.restart(*timeout);
  co_await ended;
}

void standing_state::end_wait() {
  if (resume) std::exchange(resume, nullptr)();
}

standing_actor::behavior_type watch_standing(standing_state::self_pointer self, standing_config config) {
  auto& s = self->state;
  s.config = std::move(config);
  tell_state(self, [&s] {
    return api::json::object{{"linked", s.is_linked}, {"asking", !s.resume}, {"removed", s.is_removal_pending}};
  });
  if (s.config.directory)
    dependencies(self, s.config.directory).watch(roles::followed_history, [&s](const caf::actor& history) {
      if (history) s.history_changed();
    });
  self->defer("check_in", [&s] { start_task(s.run()); });
  return {[&s](peer_atom, bool is_linked) { s.set_linked(is_linked); }};
}

} // namespace troupe::actors::join

#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/kubelet/kubelet.hpp"
#include "actors/kubelet/offline/offline_state.hpp"
#include "policies/kubelet/offline/checkpoint.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

/// Pods that the kubelet knows only from the saved state.
namespace troupe::actors::kubelet {

namespace offline = policies::offline;

void kubelet_state::follow_checkpoints(const directory::directory_actor& dir) {
  dependencies(self, dir).subscribe(offline_state_role, [this](const caf::strong_actor_ptr& provider) {
    offline_state = caf::actor_cast<caf::actor>(provider);
    awaits_checkpoints = provider != nullptr;
    if (provider) ctx->offline->saves_checkpoints = true;
    settle();
  });
}

/// The kubelet's own checkpoints are newer than those of an `offline_state` actor that has restarted.
void kubelet_state::checkpoints_loaded(const informer::update& saved) {
  api::object_table own;
  informer::apply(own, saved);
  std::swap(own, checkpoints);
  for (const auto& checkpoint : own)
    save_checkpoint(checkpoint);
  awaits_checkpoints = false;
  settle();
}

void kubelet_state::save_checkpoint(const object_handle& checkpoint) {
  checkpoints.put(checkpoint);
  if (offline_state) actors::notify(offline_state, write_atom::value, checkpoint);
}

/// Supervises the pods that are running, and starts those that are safe to start. Other pods wait for the live list.
/// Nothing is removed as an orphan, because the saved state may lack the newest pods.
void kubelet_state::adopt_saved_pods() {
  for (const auto& pod : desired) {
    auto saved = offline::checkpoint_of(*pod, checkpoints);
    const auto latest = offline::with_local_status(pod, saved);
    const bool running = std::ranges::any_of(
        inventory->sandboxes, [&](const auto& sandbox) { return sandbox.ready && sandbox.config.uid == pod->uid(); });
    if (running || offline::may_start_offline(*latest, ctx->config.offline_autonomy)) {
      spawn_pod(pod, inventory);
      continue;
    }
    if (offline::may_start_offline(*latest, true))
      spdlog::info("kubelet: pod_not_started_offline node={} pod={} reason=\"it may have been rescheduled; use "
                   "--offline-autonomy to start it anyway\"",
                   ctx->config.facts.name, pod->key().text());
    saved.status = offline::local_status(latest->status(), false);
    save_checkpoint(offline::to_object(pod->uid(), saved));
  }
}

} // namespace troupe::actors::kubelet

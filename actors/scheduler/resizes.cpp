#include "actors/scheduler/resizes.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/scheduler/scheduler.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/scheduler/resize_preemption.hpp"
#include <fmt/format.h>

namespace troupe::actors::scheduler {

void deferred_resizes::observe(const scheduling::pod_info& pod) {
  if (!scheduling::may_preempt_for_resize(pod)) return;
  if (corev1::pod(*pod.object).spec().scheduler_name() != owner_.config.scheduler_name) return;
  pods_.insert(pod.key);
  if (!std::exchange(running_, true)) start_task(run());
}

task<> deferred_resizes::run() {
  bool failed = false;
  while (!pods_.empty()) {
    // The pause lets the informer show the deletions of the last round.
    const caf::timespan pause = std::chrono::seconds(std::exchange(failed, false) ? 10 : 1);
    co_await wait_for(owner_.self->core(), pause);
    const auto keys = pods_;
    for (const auto& key : keys) {
      if (!owner_.synced()) break;
      const auto pod = owner_.all.find_pod(key);
      if (!pod || !scheduling::may_preempt_for_resize(*pod)) {
        pods_.erase(key);
        continue;
      }
      const auto victims = scheduling::resize_victims(*pod, owner_.all);
      for (const auto& victim : victims) {
        // The resize may have been granted or reverted during the last deletion.
        if (owner_.all.find_pod(key) != pod) break;
        const bool deleted = co_await preempt(pod, victim);
        failed = failed || !deleted;
      }
    }
  }
  running_ = false;
}

task<bool> deferred_resizes::preempt(scheduling::pod_ptr pod, scheduling::pod_ptr victim) {
  auto condition = scheduling::victim_patch(owner_.env->now());
  corev1::pod_editor(condition).metadata().set_uid(victim->uid);
  api::json::object options;
  options["preconditions"].emplace_object()["uid"] = victim->uid;
  std::vector<apiserver::call_ptr> requests;
  requests.push_back(apiserver::strategic_patch(identity(), pods_path, victim->key, condition, "status"));
  requests.push_back(apiserver::remove(identity(), pods_path, victim->key, std::move(options)));
  for (const auto& request : requests) {
    if (!owner_.can_write()) co_return false;
    const auto reply = co_await owner_.write(request);
    owner_.resume();
    if (reply && reply->ok()) continue;
    if (reply && (reply->code == 404 || reply->code == 409)) co_return true;
    events::record(owner_.recorder, identity(), owner_.config.scheduler_name, "", *pod->object, true,
                   "FailedScheduling",
                   fmt::format("cannot preempt pod {} for the resize: {}", victim->key.text(), failure_of(reply)));
    co_return false;
  }
  events::record(owner_.recorder, identity(), owner_.config.scheduler_name, "", *victim->object, false, "Preempted",
                 fmt::format("Preempted by pod {} on node {}", pod->uid, pod->node_name));
  co_return true;
}

} // namespace troupe::actors::scheduler

#include "policies/scheduler/resize_preemption.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/scheduler/preemption.hpp"
#include <algorithm>

namespace troupe::policies::scheduling {

namespace {

corev1::pod_condition pending_resize_of(const pod_info& pod) {
  return api::find_condition(corev1::pod(*pod.object).status().conditions(), "PodResizePending");
}

/// A pod does not hold the resources of a pending resize, so no other pod is deleted to make up for them.
resource_amounts granted_requests(const pod_info& info) {
  if (!pending_resize_of(info)) return info.requests;
  const corev1::pod pod = *info.object;
  const auto granted = [](api::list_view<corev1::container> specs, api::list_view<corev1::container_status> statuses) {
    api::json::array out(specs.document(), api::json::storage_ptr());
    for (auto& container : out) {
      const auto status =
          statuses.find_if([&](auto each) { return each.name() == corev1::container(container).name(); });
      if (status.resources()) corev1::container_editor(container.as_object()).set_resources(status.resources());
    }
    return out;
  };
  api::json::object spec(pod.spec().document(), api::json::storage_ptr());
  const corev1::pod_spec_editor editor(spec);
  editor.set_containers(granted(pod.spec().containers(), pod.status().container_statuses()));
  editor.set_init_containers(granted(pod.spec().init_containers(), pod.status().init_container_statuses()));
  if (pod.spec().resources() && pod.status().resources()) editor.set_resources(pod.status().resources());
  return pod_requests(spec, missing_requests::count_as_zero);
}

} // namespace

bool may_preempt_for_resize(const pod_info& pod) {
  if (!pod.preempts || pod.deleting) return false;
  const auto pending = pending_resize_of(pod);
  return pending.reason() == "Deferred" &&
         (pending.observed_generation() == 0 || pending.observed_generation() == pod.object->generation());
}

std::vector<pod_ptr> resize_victims(const pod_info& pod, const cluster& all) {
  const auto* node = all.find(pod.node_name);
  if (!node || !node->object() || !may_preempt_for_resize(pod)) return {};
  if (!corev1::node(*node->object()).spec().pod_preemption_policy().disable_resize_preemption().empty()) return {};
  // Deleting a mirror pod does not stop its static pod.
  const auto is_candidate = [&](const auto& entry) {
    return entry.second->priority < pod.priority &&
           !entry.second->object->annotations().contains("kubernetes.io/config.mirror");
  };
  if (std::ranges::none_of(node->pods(), is_candidate)) return {};

  auto spare = node->allocatable();
  spare.subtract(pod.requests);
  std::vector<pod_ptr> candidates, victims;
  for (const auto& entry : node->pods()) {
    if (entry.first == pod.key || entry.second->deleting) continue;
    is_candidate(entry) ? candidates.push_back(entry.second) : spare.subtract(granted_requests(*entry.second));
  }
  const auto granted = granted_requests(pod);
  const auto has_room_for = [&](const resource_amounts& other) {
    return (pod.requests.milli_cpu <= granted.milli_cpu || other.milli_cpu <= spare.milli_cpu) &&
           (pod.requests.memory <= granted.memory || other.memory <= spare.memory);
  };
  if (!has_room_for({})) return {};
  std::ranges::sort(candidates, more_important);
  static_cast<void>(all.budgets.violated_first(candidates));
  for (const auto& candidate : candidates) {
    const auto requests = granted_requests(*candidate);
    has_room_for(requests) ? spare.subtract(requests) : victims.push_back(candidate);
  }
  return victims;
}

} // namespace troupe::policies::scheduling

#include "policies/volumes/move_group.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/storage/pod_claim.hpp"
#include "policies/scheduler/interface/node_info.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

/// Returns the pod's entry for a PersistentVolume, if it has one.
corev1::volume entry_for(corev1::pod pod, corev1::persistent_volume volume) {
  const auto claim = volume.spec().claim_ref();
  if (volume.status().phase() != "Bound") return {};
  return volumes::volume_for_claim(pod, claim.ns(), claim.name());
}

/// Fails if the pod's replacement would not run on the target.
error_or<> check_replacement(const api::object_ptr& pod, const scheduling::node_info& target) {
  const auto info = scheduling::make_pod_info(pod);
  if (!pod->controller_owner() && !info->node_name.empty()) return failure("has no controller that would recreate it");
  for (const auto& manager : api::list_at(pod->metadata(), {"managedFields"}))
    if (api::find(manager, {"fieldsV1", "f:spec", "f:nodeName"}) && info->node_name != target.name())
      return failure("is tied to its node by nodeName");
  if (!scheduling::node_affinity::matches(*info, target))
    return failure("has a node selector or affinity that the target does not match");
  for (const auto& taint : target.taints())
    if (taint.effect != "PreferNoSchedule" &&
        std::ranges::none_of(info->tolerations, [&](const auto& each) { return each.tolerates(taint); }))
      return failure("does not tolerate the target's taint " + taint.key);
  if (std::ranges::any_of(info->ports, [&](const auto& port) { return target.port_taken(port); }))
    return failure("needs a host port that is in use on the target");
  const auto &wanted = info->requests, &total = target.allocatable(), &used = target.requested();
  const auto exceeds = [](std::int64_t request, std::int64_t room) { return request > 0 && request > room; };
  const auto lacks = [&](const auto& each) {
    return exceeds(each.second, total.scalar(each.first) - used.scalar(each.first));
  };
  if (exceeds(wanted.milli_cpu, total.milli_cpu - used.milli_cpu) ||
      exceeds(wanted.memory, total.memory - used.memory) || std::ranges::any_of(wanted.scalars, lacks))
    return failure("requests more resources than the target has left");
  return {};
}

error_or<> check_other_volumes(corev1::pod pod, const move_group& group, const move_inputs& inputs) {
  for (const auto& other : inputs.volumes) {
    const auto entry = entry_for(pod, *other);
    const auto required = corev1::persistent_volume(*other).spec().node_affinity().required();
    if (!entry || entry.ephemeral() || !required || std::ranges::count(group.volumes, other) > 0) continue;
    const auto matches = [&](const auto& term) { return term.matches(inputs.target->name(), inputs.target->labels()); };
    if (std::ranges::none_of(scheduling::node_terms_of(required), matches))
      return failure(fmt::format("also uses the volume {}, which the target cannot reach", other->name()));
  }
  return {};
}

error_or<> check_group(const move_group& group, const move_inputs& inputs) {
  for (const auto& volume : group.volumes) {
    if (volumes::is_moving(*volume))
      return failure(
          "an earlier move has not ended. It ends by itself once both of its nodes are connected or removed");
    if (volume->deleting()) return failure(fmt::format("the volume {} is being deleted", volume->name()));
  }
  scheduling::node_info target{std::string(inputs.target->name())};
  target.set_object(inputs.target);
  if (!api::is_node_ready(*inputs.target)) return failure(fmt::format("node {} is not ready", target.name()));
  if (target.unschedulable() && !inputs.force)
    return failure(fmt::format("node {} is cordoned. Uncordon it, or use --force", target.name()));
  for (const auto& pod : inputs.pods)
    if (corev1::pod(*pod).spec().node_name() == target.name() && api::is_active(*pod) && !group.is_used_by(*pod))
      target.add(scheduling::make_bound_pod_info(pod));
  for (const auto& pod : inputs.pods) {
    if (!group.is_used_by(*pod)) continue;
    if (entry_for(*pod, *group.volumes.front()).ephemeral())
      return failure(fmt::format("it is an ephemeral volume, which is deleted with pod {}", pod->name()));
    if (inputs.force || pod->deleting()) continue;
    auto can_follow = check_replacement(pod, target);
    if (can_follow) can_follow = check_other_volumes(*pod, group, inputs);
    if (!can_follow)
      return failure(fmt::format("pod {} {}. Use --force to move the data anyway", pod->name(), can_follow.error()));
    target.add(scheduling::make_bound_pod_info(pod));
  }
  return {};
}

} // namespace

bool move_group::is_used_by(corev1::pod pod) const {
  return !api::is_terminal(pod) &&
         std::ranges::any_of(volumes, [&](const auto& volume) { return static_cast<bool>(entry_for(pod, *volume)); });
}

move_group group_to_move(const api::object_ptr& volume, const move_inputs& inputs) {
  move_group group{{volume}};
  for (std::size_t next = 0; next < group.volumes.size(); ++next)
    for (const auto& pod : inputs.pods) {
      if (api::is_terminal(*pod) || !entry_for(*pod, *group.volumes[next])) continue;
      for (const auto& other : inputs.volumes)
        if (const auto entry = entry_for(*pod, *other); entry && !entry.ephemeral() && volumes::is_local(*other) &&
                                                        volumes::node_of(*other) == volumes::node_of(*volume) &&
                                                        std::ranges::count(group.volumes, other) == 0)
          group.volumes.push_back(other);
    }
  group.movable = check_group(group, inputs);
  return group;
}

bool needs_another_pass(const std::vector<api::duration>& passes) {
  constexpr std::size_t passes_max = 8;
  if (passes.empty()) return true;
  if (passes.back() < std::chrono::seconds(1) || passes.size() >= passes_max) return false;
  return passes.size() == 1 || passes.back() * 4 < passes[passes.size() - 2] * 3;
}

} // namespace troupe::policies::cluster

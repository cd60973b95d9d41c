#include "policies/kubelet/pod/placement.hpp"
#include "policies/api/conditions.hpp"
#include "policies/scheduler/interface/node_info.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

std::optional<refusal> short_of(std::string_view resource, std::int64_t wanted, std::int64_t used, std::int64_t all) {
  if (wanted <= 0 || wanted <= all - used) return std::nullopt;
  return refusal{fmt::format("OutOf{}", resource),
                 fmt::format("Node didn't have enough resource: {}, requested: {}, used: {}, capacity: {}", resource,
                             wanted, used, all)};
}

refusal failed(std::string_view predicate, std::string_view why) {
  return {std::string(predicate), fmt::format("Predicate {} failed: {}", predicate, why)};
}

} // namespace

std::optional<refusal> misplaced(const api::object_ptr& pod, const api::object_ptr& node,
                                 std::span<const api::object_ptr> others) {
  if (api::is_condition_true(corev1::pod(*pod).status().conditions(), "PodScheduled")) return std::nullopt;
  scheduling::node_info room{std::string(node->name())};
  room.set_object(node);
  for (auto& other : others)
    room.add(scheduling::make_pod_info(other));
  auto wants = scheduling::make_pod_info(pod);
  auto &has = room.allocatable(), &used = room.requested(), &asks = wants->requests;
  // Other resources may be those of the whole cluster, which no node knows.
  if (auto r = short_of("pods", 1, static_cast<std::int64_t>(room.pods().size()), has.pods)) return r;
  if (auto r = short_of("cpu", asks.milli_cpu, used.milli_cpu, has.milli_cpu)) return r;
  if (auto r = short_of("memory", asks.memory, used.memory, has.memory)) return r;
  if (auto r = short_of("ephemeral-storage", asks.ephemeral_storage, used.ephemeral_storage, has.ephemeral_storage))
    return r;
  if (!scheduling::node_affinity::matches(*wants, room))
    return failed("NodeAffinity", "node(s) didn't match Pod's node affinity/selector");
  if (std::any_of(wants->ports.begin(), wants->ports.end(), [&](auto& port) { return room.port_taken(port); }))
    return failed("NodePorts", "node(s) didn't have free ports for the requested pod ports");
  for (auto& taint : room.taints())
    if (taint.effect == "NoExecute" && std::none_of(wants->tolerations.begin(), wants->tolerations.end(),
                                                    [&](auto& each) { return each.tolerates(taint); }))
      return failed("TaintToleration", "node(s) had taints that the pod didn't tolerate");
  return std::nullopt;
}

} // namespace troupe::policies::node

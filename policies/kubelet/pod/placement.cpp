#include "policies/kubelet/pod/placement.hpp"
#include "policies/api/conditions.hpp"
#include "policies/kubelet/pod/resize_room.hpp"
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

/// Other resources may be those of the whole cluster, which no node knows.
std::optional<refusal> short_of(const scheduling::resource_amounts& asks, const scheduling::resource_amounts& used,
                                const scheduling::resource_amounts& has) {
  if (auto r = short_of("cpu", asks.milli_cpu, used.milli_cpu, has.milli_cpu)) return r;
  if (auto r = short_of("memory", asks.memory, used.memory, has.memory)) return r;
  return short_of("ephemeral-storage", asks.ephemeral_storage, used.ephemeral_storage, has.ephemeral_storage);
}

/// Any client can bind a pod, and two schedulers can fill the same node, so a new pod's requests are checked again.
std::optional<refusal> lacks_resources(corev1::pod pod, corev1::node node, std::span<const api::object_ptr> others) {
  const auto requests_of = [](corev1::pod each) {
    return scheduling::pod_requests(each.spec(), scheduling::missing_requests::count_as_zero);
  };
  const auto asks = requests_of(pod);
  if (pod.status().start_time() || asks == scheduling::resource_amounts{}) return std::nullopt;
  scheduling::resource_amounts used;
  for (const auto& other : others) {
    const bool waits = api::is_condition_true(corev1::pod(*other).status().conditions(), "PodResizePending");
    used.add(requests_of(*(waits ? with_given_resources(other) : other)));
  }
  return short_of(asks, used, scheduling::resource_amounts::from_list(node.status().allocatable()));
}

refusal failed(std::string_view predicate, std::string_view why) {
  return {std::string(predicate), fmt::format("Predicate {} failed: {}", predicate, why)};
}

} // namespace

std::optional<refusal> misplaced(const api::object_ptr& pod, const api::object_ptr& node,
                                 std::span<const api::object_ptr> others) {
  if (api::is_condition_true(corev1::pod(*pod).status().conditions(), "PodScheduled"))
    return lacks_resources(*pod, *node, others);
  scheduling::node_info room{std::string(node->name())};
  room.set_object(node);
  for (auto& other : others)
    room.add(scheduling::make_pod_info(other));
  auto wants = scheduling::make_pod_info(pod);
  if (auto r = short_of("pods", 1, static_cast<std::int64_t>(room.pods().size()), room.allocatable().pods)) return r;
  if (auto r = short_of(wants->requests, room.requested(), room.allocatable())) return r;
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

#include "policies/kubelet/pod/placement.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/kubelet/pod/preemption.hpp"
#include "policies/kubelet/pod/resize.hpp"
#include "policies/scheduler/interface/node_info.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

/// Devices from a ResourceClaim do not count against the node's allocatable resources.
scheduling::resource_amounts without_claimed(scheduling::resource_amounts requests, corev1::pod pod) {
  std::erase_if(requests.scalars, [&](const auto& each) { return dra::is_provided_by_claim(pod, each.first); });
  return requests;
}

scheduling::resource_amounts held_amounts(const api::object_ptr& pod) {
  const bool resizing = api::is_condition_true(corev1::pod(*pod).status().conditions(), "PodResizePending");
  const auto current = resizing ? with_given_resources(pod) : pod;
  return without_claimed(
      scheduling::pod_requests(corev1::pod(*current).spec(), scheduling::missing_requests::count_as_zero), *pod);
}

std::vector<resource_shortage> find_shortages(const scheduling::resource_amounts& requests, corev1::node node,
                                              std::span<const api::object_ptr> others, const device_amounts& devices) {
  std::vector<resource_shortage> out;
  if (active(mutations::bug::overcommitted_node)) return out;
  const auto check = [&](std::string_view name, std::int64_t requested, std::int64_t taken, std::int64_t capacity) {
    if (requested > 0 && requested > capacity - taken) out.push_back({std::string(name), requested, taken, capacity});
  };
  const auto allocatable = scheduling::resource_amounts::from_list(node.status().allocatable());
  check("pods", 1, std::ssize(others), allocatable.pods);
  if (requests == scheduling::resource_amounts{}) return out;
  scheduling::resource_amounts used;
  for (const auto& other : others)
    used.add(held_amounts(other));
  check("cpu", requests.milli_cpu, used.milli_cpu, allocatable.milli_cpu);
  check("memory", requests.memory, used.memory, allocatable.memory);
  check("ephemeral-storage", requests.ephemeral_storage, used.ephemeral_storage, allocatable.ephemeral_storage);
  for (const auto& [name, requested] : requests.scalars) {
    // An extended resource that the Node does not list can belong to the whole cluster.
    const bool local = name.starts_with("hugepages-") || node.status().allocatable().contains(name);
    if (local && !devices.contains(name)) check(name, requested, used.scalar(name), allocatable.scalar(name));
  }
  return out;
}

refusal out_of(const resource_shortage& s) {
  return {"OutOf" + s.name, fmt::format("Node didn't have enough resource: {}, requested: {}, used: {}, capacity: {}",
                                        s.name, s.requested, s.used, s.capacity)};
}

std::optional<refusal> failed_predicate(const scheduling::pod_info& pod, const api::object_ptr& node,
                                        std::span<const api::object_ptr> others) {
  const auto failed = [](const char* predicate, std::string_view cause) {
    return refusal{predicate, fmt::format("Predicate {} failed: {}", predicate, cause)};
  };
  scheduling::node_info info{std::string(node->name())};
  info.set_object(node);
  if (!scheduling::node_affinity::matches(pod, info))
    return failed("NodeAffinity", "node(s) didn't match Pod's node affinity/selector");
  if (!pod.node_name.empty() && pod.node_name != node->name())
    return failed("NodeName", "node(s) didn't match the requested node name");
  if (!pod.ports.empty() && !active(mutations::bug::overcommitted_node))
    for (const auto& other : others)
      info.add(scheduling::make_pod_info(other));
  if (std::ranges::any_of(pod.ports, [&](const auto& port) { return info.port_taken(port); }))
    return failed("NodePorts", "node(s) didn't have free ports for the requested pod ports");
  if (is_static(*pod.object)) return std::nullopt;
  for (const auto& taint : info.taints())
    if (taint.effect == "NoExecute" &&
        std::ranges::none_of(pod.tolerations, [&](const auto& each) { return each.tolerates(taint); }))
      return failed("TaintToleration", "node(s) had taints that the pod didn't tolerate");
  return std::nullopt;
}

} // namespace

std::int64_t held_amount(const api::object_ptr& pod, std::string_view resource) {
  if (resource == "pods") return 1;
  const auto held = held_amounts(pod);
  if (resource == "cpu") return held.milli_cpu;
  if (resource == "memory") return held.memory;
  return resource == "ephemeral-storage" ? held.ephemeral_storage : held.scalar(resource);
}

placement_decision check_placement(const api::object_ptr& pod, const api::object_ptr& node,
                                   const node_occupants& others, const device_amounts& devices) {
  const auto info = scheduling::make_pod_info(pod);
  const auto requests = without_claimed(info->requests, *pod);
  auto shortages = find_shortages(requests, *node, others.staying, devices);
  if (!shortages.empty() && !is_critical(*pod)) return {out_of(shortages.front())};
  if (auto failure = failed_predicate(*info, node, others.staying)) return {std::move(failure)};
  if (!shortages.empty()) {
    auto victims = pods_to_preempt(*pod, others.staying, shortages);
    if (victims) return {out_of(shortages.front()), true, std::move(*victims)};
    return {
        refusal{"UnexpectedAdmissionError",
                "Unexpected error while attempting to recover from admission failure: " + victims.error().message()}};
  }
  if (others.terminating.empty()) return {};
  auto all = others.staying;
  all.insert(all.end(), others.terminating.begin(), others.terminating.end());
  shortages = find_shortages(requests, *node, all, devices);
  const auto obstacle = shortages.empty() ? failed_predicate(*info, node, all) : out_of(shortages.front());
  return {obstacle, obstacle.has_value()};
}

} // namespace troupe::policies::node

#include "policies/diagnostics/chaos/app/coverage.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/core_v1.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::chaos::app {

namespace {

bool can_receive(fault_type type, const api::json::object& pod) {
  const auto status = corev1::pod(pod).status();
  if (status.phase() == "Succeeded" || status.phase() == "Failed") return false;
  return is_network_fault(type) ? !status.pod_ip().empty() : !running_containers(pod).empty();
}

std::string_view zone_of_node(const api::json::object& node) {
  return api::string_at(node, {"metadata", "labels", zone_label});
}

std::set<std::string> nodes_in_zone(const object_list& nodes, std::string_view zone) {
  std::set<std::string> out;
  for (const auto& node : nodes)
    if (!zone.empty() && zone_of_node(node) == zone) out.emplace(corev1::node(node).metadata().name());
  return out;
}

} // namespace

std::string uid_of(const api::json::object& object) { return std::string(api::string_at(object, {"metadata", "uid"})); }

std::set<std::string> running_containers(const api::json::object& pod) {
  std::set<std::string> out;
  const auto status = corev1::pod(pod).status();
  for (const auto& list : {status.init_container_statuses(), status.container_statuses()})
    for (const auto each : list)
      if (each.state().running()) out.emplace(each.container_id());
  return out;
}

bool has_lost_container(const api::json::object& before, const object_list& now) {
  const auto found = std::ranges::find(now, uid_of(before), uid_of);
  return found == now.end() || !std::ranges::includes(running_containers(*found), running_containers(before));
}

coverage::coverage(fault_type type, const object_list& running, const object_list& chosen)
    : type_(type), count_(chosen.size()) {
  for (const auto& pod : chosen)
    hit_.insert(uid_of(pod));
  for (const auto& pod : running)
    if (!hit_.contains(uid_of(pod))) spared_.insert(uid_of(pod));
}

object_list coverage::update(const object_list& matching) {
  const auto stays = [](corev1::pod pod) {
    return !pod.metadata().deletion_timestamp() && pod.status().phase() != "Failed" &&
           pod.status().phase() != "Succeeded";
  };
  auto remaining = static_cast<std::size_t>(
      std::ranges::count_if(matching, [&](const auto& pod) { return hit_.contains(uid_of(pod)) && stays(pod); }));
  object_list out;
  for (const auto& pod : matching) {
    const auto uid = uid_of(pod);
    if (spared_.contains(uid) || !can_receive(type_, pod)) continue;
    if (stays(pod) && (hits_all() || remaining < count_) && hit_.insert(uid).second) ++remaining;
    if (hit_.contains(uid)) out.push_back(pod);
  }
  return out;
}

std::vector<std::string> addresses_with_services(const object_list& pods, const object_list& all_pods,
                                                 const object_list& services) {
  auto out = addresses_of(pods);
  std::set<std::string> members;
  std::ranges::transform(pods, std::inserter(members, members.end()), uid_of);
  for (const auto& service : services) {
    const auto spec = corev1::service(service).spec();
    if (spec.selector().empty() || spec.cluster_ip() == "None") continue;
    const auto selector = api::label_selector::from_labels(spec.selector());
    const auto selects = [&](corev1::pod pod) { return selector.matches(pod.metadata().labels()); };
    const auto selects_other = [&](const auto& pod) {
      return selects(pod) && can_receive(fault_type::partition, pod) && !members.contains(uid_of(pod));
    };
    if (std::ranges::none_of(pods, selects) || std::ranges::any_of(all_pods, selects_other)) continue;
    for (const auto address : spec.cluster_ips())
      out.emplace_back(address);
  }
  // The pods' addresses suffice once both sides have the fault.
  if (out.size() > peer_addresses_max) out = addresses_of(pods);
  std::ranges::sort(out);
  return out;
}

error_or<std::set<std::string>> choose_nodes(const fault& wanted, const object_list& nodes,
                                             const std::set<std::string>& control_planes, const object_list& running,
                                             std::uint64_t seed) {
  if (wanted.type == fault_type::control_plane_outage) return control_planes;
  const auto lost_with = [&](std::string_view name) -> std::set<std::string> {
    const auto node = std::ranges::find(nodes, name, [](corev1::node each) { return each.metadata().name(); });
    if (node == nodes.end()) return {};
    if (wanted.type == fault_type::zone_loss) return nodes_in_zone(nodes, zone_of_node(*node));
    return {std::string(name)};
  };
  auto candidates = running;
  std::erase_if(candidates, [&](corev1::pod pod) {
    return std::ranges::any_of(lost_with(pod.spec().node_name()),
                               [&](const auto& name) { return control_planes.contains(name); });
  });
  if (wanted.count == 0 || candidates.size() < wanted.count) candidates = running;
  auto out = wanted.zone.empty() ? lost_with(wanted.node) : nodes_in_zone(nodes, wanted.zone);
  for (const auto& pod : choose_pods(std::move(candidates), wanted.count, seed))
    out.merge(lost_with(corev1::pod(pod).spec().node_name()));
  if (out.empty() && wanted.type == fault_type::zone_loss)
    return failure(fmt::format("no matching node has the label {}{}{}; set 'cluster.zones' or label the nodes",
                               zone_label, wanted.zone.empty() ? "" : "=", wanted.zone));
  if (out.empty()) return failure(fmt::format("the cluster has no node {}", wanted.node));
  if (wanted.type == fault_type::node_partition && out.size() == nodes.size())
    return failure("it selects all nodes, so no node is on the other side");
  return out;
}

} // namespace troupe::policies::chaos::app

#include "policies/controller_manager/endpoints/topology_hints.hpp"
#include "policies/api/editors/discovery_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <map>
#include <optional>

namespace troupe::policies::controllers {

namespace {

/// An endpoint may get this much more traffic than it would get without hints.
constexpr double overload_max = 1.2;

using by_zone = std::map<std::string, double>;

/// Returns the zone and the allocatable millicores of a node that is expected to send traffic. Control-plane nodes
/// usually run workloads in Troupe, so they are left out only if they are tainted.
std::optional<std::pair<std::string_view, std::int64_t>> capacity_of(const api::object* object) {
  if (!object || !api::is_node_ready(*object)) return std::nullopt;
  const corev1::node node = *object;
  for (const auto taint : node.spec().taints())
    if (taint.key() == "node-role.kubernetes.io/control-plane" || taint.key() == "node-role.kubernetes.io/master")
      return std::nullopt;
  return std::pair(zone_of_node(object), node.status().allocatable()["cpu"].milli());
}

/// Returns each zone's share of the cluster's CPU, or nothing if a node lacks a zone or CPU.
by_zone cpu_shares(const api::object_table& nodes) {
  by_zone shares;
  double total = 0;
  for (const auto& node : nodes) {
    const auto capacity = capacity_of(node.get());
    if (!capacity) continue;
    if (capacity->first.empty() || capacity->second <= 0) return {};
    shares[std::string(capacity->first)] += static_cast<double>(capacity->second);
    total += static_cast<double>(capacity->second);
  }
  for (auto& [zone, share] : shares)
    share /= total;
  return shares;
}

std::string endpoint_zone(const api::json::object& endpoint) {
  return std::string(discoveryv1::endpoint(&endpoint).zone().value_or(""));
}

void hint_zone(api::json::object& endpoint, std::string_view zone) {
  discoveryv1::endpoint_editor(endpoint).hints().clear_for_zones().add_to_for_zones().set_name(zone);
}

/// Each endpoint serves its own zone, unless that zone has more than its share and another one has less.
std::string allocate_by_cpu(const std::vector<api::json::object*>& ready, const api::object_table& nodes) {
  const auto shares = cpu_shares(nodes);
  if (shares.empty()) return "every ready node needs allocatable CPU and the label topology.kubernetes.io/zone";
  if (shares.size() == 1) return "all ready nodes are in one zone";
  const auto count = static_cast<double>(ready.size());
  by_zone surplus;
  double needed = 0;
  for (const auto& [zone, share] : shares) {
    const double minimum = std::max(1.0, std::ceil(share * count / overload_max));
    surplus[zone] = -std::max(share * count, minimum);
    needed += minimum;
  }
  if (needed > count)
    return fmt::format("{} ready endpoints are too few to serve {} zones evenly", ready.size(), shares.size());
  std::map<std::string, std::vector<api::json::object*>> members;
  for (auto* endpoint : ready)
    members[endpoint_zone(*endpoint)].push_back(endpoint);
  if (members.contains("")) return "an endpoint is on a node without the label topology.kubernetes.io/zone";
  for (const auto& [zone, endpoints] : members) {
    surplus[zone] += static_cast<double>(endpoints.size());
    for (auto* endpoint : endpoints)
      hint_zone(*endpoint, zone);
  }
  for (;;) {
    const auto [poorest, richest] = std::ranges::minmax_element(surplus, {}, &by_zone::value_type::second);
    const double spare = richest->second, lacking = -poorest->second;
    // Moving an endpoint for a smaller difference would only reverse the imbalance.
    if (std::min(spare, lacking) < 0.5 || std::max(spare, lacking) < 1) return {};
    auto& donors = members[richest->first];
    hint_zone(*donors.back(), poorest->first);
    donors.pop_back();
    --richest->second;
    ++poorest->second;
  }
}

} // namespace

std::string_view zone_of_node(const api::object* node) {
  return node ? label_of(*node, "topology.kubernetes.io/zone") : std::string_view();
}

bool has_automatic_topology(const api::object& service) {
  auto mode = annotation_of(service, "service.kubernetes.io/topology-aware-hints"); // Deprecated, but it wins.
  if (mode.empty()) mode = annotation_of(service, "service.kubernetes.io/topology-mode");
  return mode == "Auto" || mode == "auto";
}

bool changes_zone_capacity(const api::object* before, const api::object* after) {
  return capacity_of(before) != capacity_of(after);
}

std::string add_topology_hints(const api::object& service, std::vector<api::json::object*> endpoints,
                               const api::object_table& nodes) {
  std::erase_if(endpoints, [](const api::json::object* each) {
    return !discoveryv1::endpoint(each).conditions().ready().value_or(false);
  });
  if (has_automatic_topology(service)) return allocate_by_cpu(endpoints, nodes);
  const auto preference = corev1::service(service).spec().traffic_distribution();
  const bool same_node = preference == "PreferSameNode";
  if (!same_node && preference != "PreferSameZone" && preference != "PreferClose") return {};
  for (auto* endpoint : endpoints) {
    if (const auto zone = endpoint_zone(*endpoint); !zone.empty()) hint_zone(*endpoint, zone);
    const std::string node(discoveryv1::endpoint(endpoint).node_name().value_or(""));
    if (same_node && !node.empty()) discoveryv1::endpoint_editor(*endpoint).hints().add_to_for_nodes().set_name(node);
  }
  return {};
}

} // namespace troupe::policies::controllers

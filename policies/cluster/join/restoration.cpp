#include "policies/cluster/join/restoration.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/text/address.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::joining {

namespace {

using cluster::component;
using cluster::node_record;

cluster::component_set components_in(const std::vector<node_record>& nodes) {
  cluster::component_set out;
  for (const auto& n : nodes)
    if (!n.removed) out = out | n.components();
  return out;
}

} // namespace

cluster::component_set orphaned_components(const std::vector<node_record>& before,
                                           const std::vector<node_record>& remaining) {
  constexpr cluster::component_set per_host{component::kubelet, component::proxy, component::ingress};
  return components_in(before) - components_in(remaining) - per_host;
}

void overtake_placements(std::vector<node_record>& nodes) {
  constexpr std::uint64_t generations_ahead = 1000;
  for (auto& n : nodes)
    if (n.placed && !n.removed) n.placed->generation += generations_ahead;
}

std::set<std::string> add_newer_nodes(std::vector<node_record>& nodes, const std::vector<node_record>& roster) {
  std::set<std::string> replaced;
  for (const auto& newer : roster) {
    if (std::ranges::count(nodes, newer.id, &node_record::id) > 0) continue;
    for (auto& older : nodes) {
      if (newer.removed || older.removed || older.control_plane) continue;
      if (older.name != newer.name && older.pod_cidr != newer.pod_cidr) continue;
      older.removed = true;
      replaced.insert(older.name);
    }
    nodes.push_back(newer);
  }
  return replaced;
}

std::uint64_t restored_id(const std::vector<node_record>& nodes, std::uint64_t last, const std::string& name) {
  auto same = std::find_if(nodes.begin(), nodes.end(),
                           [&](auto& n) { return n.name == name && n.control_plane && !n.removed; });
  return same != nodes.end() ? same->id : next_id(nodes, last);
}

error_or<restored_members> restore_members(std::vector<node_record> nodes, node_record own,
                                           const std::string& cluster_cidr) {
  restored_members out;
  const auto before = nodes;
  // `joined` is still the time of the restore, so two restores of one backup get different lineages.
  own.lineage = cluster::cluster_lineage(nodes) + 1 + std::max<std::int64_t>(own.joined, 0);
  std::uint64_t generation = own.placed ? own.placed->generation : 0;
  bool known = false;
  for (auto& n : nodes) {
    if (n.removed) continue;
    if (n.keys) n.keys->wanted = {}; // The restored cluster may not have that version.
    if (n.id == own.id && n.name == own.name) {
      known = true;
      own.pod_cidr = n.pod_cidr;
      own.joined = n.joined;
      own.settings_stamp = n.settings_stamp;
      if (n.placed) generation = std::max(generation, n.placed->generation);
    } else if (n.control_plane || n.id == own.id || n.name == own.name) {
      n.removed = true;
      out.lost.insert(n.name);
      if (n.control_plane && n.name != own.name) out.former.insert(n.name);
    }
  }
  std::erase_if(nodes, [&](auto& n) { return n.id == own.id; });
  // A like-named node of before had another range for its pods, which its object would keep.
  if (!known) out.lost.insert(own.name);
  if (!is_free_pod_range(own.pod_cidr, nodes)) {
    auto range = free_pod_range(cluster_cidr, nodes);
    if (!range)
      return failure(fmt::format("all pod CIDRs in the cluster's {} are allocated", cluster_cidr));
    own.pod_cidr = std::move(*range);
  }
  own.control_plane = true;
  own.removed = false;
  const auto components = own.components() | cluster::trusted_components | orphaned_components(before, nodes);
  const auto disabled = own.placed ? own.placed->disabled : cluster::component_set{};
  own.placed = cluster::placement{{}, disabled | cluster::disabled_in(before), generation};
  own.place(components);
  nodes.push_back(own);
  overtake_placements(nodes);
  own = nodes.back();
  std::sort(nodes.begin(), nodes.end(), [](auto& a, auto& b) { return a.id < b.id; });
  out.own = std::move(own);
  out.nodes = std::move(nodes);
  return out;
}

error_or<std::vector<node_record>> with_addresses(std::vector<node_record> nodes,
                                                  const std::vector<std::string>& assignments) {
  for (const auto& assignment : assignments) {
    const auto separator = assignment.find('=');
    const auto name = assignment.substr(0, separator), address = assignment.substr(separator + 1);
    const auto ip = services::parse_address(address);
    if (separator == std::string::npos || !ip || ip->unspecified())
      return failure(
          fmt::format("\"{}\" is not a node name with an IP address, such as host1=10.1.0.1", assignment));
    const auto node = std::ranges::find_if(nodes, [&](const auto& n) { return !n.removed && n.name == name; });
    if (node == nodes.end())
      return failure(fmt::format("this node knows no node \"{}\"; if the control plane has moved there, pass that "
                                 "address with the name of a former API server host",
                                 name));
    if (const auto family = text::family_of(node->pod_cidr); ip->family() != family)
      return failure(
          fmt::format("{}: the cluster's nodes connect over {}", assignment, text::name_of(family)));
    node->address = node->address_hint = ip->to_string();
  }
  return nodes;
}

cluster::shard_map restore_shards(cluster::shard_map map) {
  std::erase_if(map.types, [&](auto& type) {
    auto* s = map.find(type.second.shard);
    return s && s->in_memory;
  });
  for (auto& s : map.shards) {
    if (s.in_memory) s.in_memory = forsaken(std::move(*s.in_memory));
    s.hosts.clear();
  }
  ++map.changes;
  return map;
}

} // namespace troupe::policies::joining

#include "policies/cluster/member_health.hpp"
#include "policies/framework/health/problems/component_unavailable.hpp"
#include "policies/framework/health/problems/node_cloned.hpp"
#include "policies/framework/health/problems/node_isolated.hpp"
#include "policies/framework/health/problems/node_unreachable.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

health::problem unreachable_node(const node_record& node) {
  return {health::node_unreachable, "nodes/" + node.name,
          fmt::format("there is no link to this member at {}", node.address)};
}

/// Returns the control-plane nodes without a link, or an empty string if `self` reaches most of the control plane.
std::string unreachable_majority(const node_identity& self, const std::vector<node_record>& nodes,
                                 const std::set<std::uint64_t>& linked) {
  std::string names;
  std::size_t servers = 0, reached = 0;
  for (const auto& node : nodes) {
    if (node.removed || !node.control_plane) continue;
    ++servers;
    if (node.id == self.id || linked.contains(node.id))
      ++reached;
    else
      names += fmt::format("{}{} at {}", names.empty() ? "" : ", ", node.name, node.address);
  }
  return 2 * reached > servers ? std::string() : names;
}

} // namespace

std::vector<health::problem> missing_members(const node_identity& self, const std::vector<node_record>& nodes,
                                             const std::set<std::uint64_t>& linked, bool has_quorum) {
  std::vector<health::problem> out;
  const auto majority = has_quorum ? std::string() : unreachable_majority(self, nodes, linked);
  if (!majority.empty())
    out.emplace_back(health::node_isolated, "nodes/" + self.name,
                     "this node is cut off, or these control-plane nodes are down: " + majority);
  const auto disabled_everywhere = disabled_in(nodes);
  component_set expected, available;
  for (const auto& node : nodes) {
    if (node.removed) continue;
    const auto disabled = node.placed ? node.placed->disabled | disabled_everywhere : disabled_everywhere;
    const auto enabled = node.components() - disabled;
    expected = expected | enabled;
    for (const auto& row : component_table())
      if (enabled.has(row.id)) expected = expected | (row.needs - disabled);
    if (node.id == self.id || linked.contains(node.id))
      available = available | enabled;
    else if (majority.empty() && (self.control_plane || node.control_plane))
      out.push_back(unreachable_node(node));
  }
  if (!self.control_plane) return out;
  const auto missing = expected - available - component_set{component::kubelet, component::proxy};
  for (const auto& row : component_table())
    if (missing.has(row.id))
      out.push_back({health::component_unavailable, row.name, "no reachable host has this component"});
  return out;
}

bool links_prove_membership(const node_identity& self, const std::vector<node_record>& nodes,
                            const std::set<std::uint64_t>& linked) {
  const auto own = std::ranges::find(nodes, self.id, &node_record::id);
  if (own == nodes.end() || own->removed) return false;
  std::size_t peers = 0, connected = 0;
  for (const auto& node : nodes) {
    if (node.removed || !node.control_plane || node.id == self.id) continue;
    ++peers;
    connected += linked.count(node.id);
  }
  // Removed control-plane nodes leave the store before their records change, so they keep their links to each other.
  return connected > 0 && (!self.control_plane || connected == peers);
}

health::problem clone_incident(const std::string& name, const std::string& address) {
  return {health::node_cloned, "nodes/" + name,
          fmt::format("a second process at {} has this node's identity, and was rejected", address)};
}

/// Releases up to 0.3.0 recognize this error by its text.
std::string clone_error(const std::string& name) {
  return fmt::format("node {} is already running elsewhere, so this data directory is a copy (for example, of a cloned "
                     "VM); if this is the original, stop the other host instead; otherwise run 'troupe node reset' "
                     "here, and then 'troupe join TOKEN --node-name NEW-NAME'",
                     name);
}

} // namespace troupe::policies::cluster

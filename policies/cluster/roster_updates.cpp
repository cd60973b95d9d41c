#include "policies/cluster/roster_updates.hpp"
#include <algorithm>
#include <map>

namespace troupe::policies::cluster {

std::set<std::uint64_t> urgent_recipients(const std::vector<node_record>& before,
                                          const std::vector<node_record>& after) {
  std::map<std::uint64_t, const node_record*> unmatched;
  for (const auto& node : before)
    unmatched.emplace(node.id, &node);
  std::set<std::uint64_t> out;
  bool concerns_all = false;
  for (const auto& node : after) {
    const auto old = unmatched.extract(node.id);
    const bool changed = !old || *old.mapped() != node;
    if (changed || node.control_plane) out.insert(node.id);
    if (changed && (node.removed || node.control_plane || (old && old.mapped()->control_plane))) concerns_all = true;
  }
  if (concerns_all || !unmatched.empty())
    for (const auto& node : after)
      out.insert(node.id);
  return out;
}

std::chrono::milliseconds roster_update_interval(std::size_t nodes) noexcept {
  constexpr std::size_t nodes_min = 10, milliseconds_max = 5000;
  if (nodes < nodes_min) return {};
  return std::chrono::milliseconds(std::min(nodes * nodes, milliseconds_max));
}

} // namespace troupe::policies::cluster

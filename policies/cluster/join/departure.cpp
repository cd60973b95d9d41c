#include "policies/cluster/join/departure.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::joining {

namespace {

std::string name_of(std::uint64_t id, const departure_view& view) {
  auto at = std::find_if(view.nodes.begin(), view.nodes.end(), [&](auto& n) { return n.id == id; });
  return at == view.nodes.end() ? fmt::format("node {}", id) : at->name;
}

std::vector<std::string> silent_voters(const shard_votes& s, const departure_view& view) {
  std::vector<std::string> out;
  for (auto id : s.voters)
    if (!view.reachable.contains(id)) out.push_back(name_of(id, view));
  return out;
}

} // namespace

departure judge_departure(std::uint64_t node, const departure_view& view) {
  using enum departure::verdict;
  std::vector<std::string> silent;
  bool heir = false;
  for (auto& n : view.nodes) {
    if (!n.control_plane || n.removed || n.id == node) continue;
    heir = heir || view.reachable.contains(n.id);
    if (!view.reachable.contains(n.id)) silent.push_back(n.name);
  }
  const auto own = name_of(node, view);
  if (!heir)
    return {refused, fmt::format("{} cannot be removed: no other control-plane node is reachable ({}), so the store "
                                 "would be lost; start troupe there, or join another control-plane node first",
                                 own, fmt::join(silent, ", "))};
  for (auto& s : view.shards) {
    if (s.leader == 0) {
      auto away = silent_voters(s, view);
      return {wait, away.empty() ? fmt::format("shard {} of the store has no leader", s.shard)
                                 : fmt::format("shard {} of the store has no leader, and {} can't be reached", s.shard,
                                               fmt::join(away, ", "))};
    }
    if (s.leader == node) return {wait, fmt::format("{} still leads shard {} of the store", own, s.shard)};
    if (s.voters.contains(node)) return {wait, fmt::format("{} still votes in shard {} of the store", own, s.shard)};
    if (s.changing) return {wait, fmt::format("the voters of shard {} are changing", s.shard)};
  }
  return {};
}

} // namespace troupe::policies::joining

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

/// Returns why no other node could take over the node's data, or nothing if one can.
std::string missing_successor(std::uint64_t node, const departure_view& view) {
  std::vector<std::string> silent;
  std::set<std::uint64_t> successors;
  for (auto& n : view.nodes) {
    if (!n.has(cluster::component::store) || n.leaving != 0 || n.id == node) continue;
    if (view.reachable.contains(n.id))
      successors.insert(n.id);
    else
      silent.push_back(n.name);
  }
  if (successors.empty() && silent.empty())
    return "no other node keeps the store; add it to another node first, with 'troupe component add store --to NODE'";
  if (successors.empty())
    return fmt::format("no other control-plane node is reachable ({}), so the store would be lost; start troupe "
                       "there, or join another control-plane node first",
                       fmt::join(silent, ", "));
  for (auto& s : view.shards)
    if (s.hosts.contains(node) && std::ranges::none_of(s.hosts, [&](auto id) { return successors.contains(id); }))
      return fmt::format("shard {0} has no other reachable host; move it first, with 'troupe store shards place {0} "
                         "--hosts NODES'",
                         s.shard);
  return {};
}

} // namespace

departure judge_departure(std::uint64_t node, const departure_view& view) {
  using enum departure::verdict;
  const auto own = name_of(node, view);
  if (const auto why = missing_successor(node, view); !why.empty())
    return {refused, view.stays ? fmt::format("the store cannot be removed from {}: {}", own, why)
                                : fmt::format("{} cannot be removed: {}", own, why)};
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

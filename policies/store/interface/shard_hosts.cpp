#include "policies/store/interface/shard_hosts.hpp"
#include <algorithm>
#include <fmt/format.h>

// A former host keeps its files, because a member that forgets its log and returns with the same ID could help an
// outdated member win an election.

namespace troupe::policies::cluster {

node_ids hosts_of(const shard& s, std::span<const node_record> nodes) {
  node_ids all, chosen;
  for (const auto& node : nodes) {
    if (!node.has(component::store)) continue;
    all.insert(node.id);
    if (s.hosts.contains(node.id)) chosen.insert(node.id);
  }
  return chosen.empty() ? all : chosen;
}

std::string shard_problem(std::uint32_t shard, std::string_view problem) {
  if (shard == 0) return fmt::format("the store {}", problem);
  return fmt::format("shard {} of the store {}; 'troupe store shards' shows its hosts", shard, problem);
}

error_or<node_ids> resolve_hosts(const std::vector<std::string>& names, std::span<const node_record> nodes,
                                 const node_ids& reachable) {
  node_ids out;
  for (const auto& name : names) {
    const auto node = std::ranges::find_if(nodes, [&](const auto& n) { return !n.removed && n.name == name; });
    if (node == nodes.end())
      return failure(fmt::format("there is no node \"{}\"; 'troupe node list' shows the nodes", name));
    if (!node->has(component::store))
      return failure(
          fmt::format("{0} does not run the store; add it with 'troupe component add store --to {0}'", name));
    if (node->leaving != 0) return failure(fmt::format("{} is leaving the store", name));
    if (!reachable.contains(node->id))
      return failure(fmt::format("{} is unreachable; start troupe there, or choose another host", name));
    out.insert(node->id);
  }
  // An older release cannot read a shard map with hosts.
  const auto outdated =
      std::ranges::find_if(nodes, [](const auto& n) { return n.control_plane && !n.removed && !n.placed; });
  if (!out.empty() && outdated != nodes.end())
    return failure(
        fmt::format("{} runs a release that cannot place shards on hosts; upgrade it first", outdated->name));
  return out;
}

error_or<shard_map> with_hosts(shard_map map, std::uint32_t id, node_ids hosts) {
  const auto found = std::ranges::find(map.shards, id, &shard::id);
  if (found == map.shards.end())
    return failure(fmt::format("there is no shard {}; 'troupe store shards' lists the shards", id));
  if (found->hosts == hosts) return map;
  if (id == 0)
    return failure("shard 0 is on every host that runs the store; add or remove the component \"store\" "
                   "with 'troupe component' instead");
  if (found->founder != 0 && !hosts.empty() && !hosts.contains(found->founder))
    return failure(fmt::format("shard {} is still starting; try again in a moment", id));
  found->hosts = std::move(hosts);
  ++map.changes;
  return map;
}

bool hosts_are_ready(const group_view& view, const node_ids& hosts) {
  node_ids missing = hosts;
  bool any_ready = false;
  for (const auto id : view.leaving)
    missing.erase(node_of(id));
  for (const auto& member : view.members) {
    const bool is_allowed = std::ranges::find(view.control_plane, member.id) != view.control_plane.end();
    if (is_allowed && is_ready_to_vote(member, view.required_index))
      any_ready = missing.erase(node_of(member.id)) > 0 || any_ready;
  }
  return any_ready && missing.empty();
}

group_view restricted_to(group_view view, const node_ids& hosts, former_hosts action) {
  std::erase_if(view.control_plane, [&](std::uint64_t id) {
    if (hosts.contains(node_of(id))) return false;
    return action == former_hosts::remove ||
           std::ranges::find(view.members, id, &group_member::id) == view.members.end();
  });
  if (action != former_hosts::demote) return view;
  for (const auto id : view.control_plane)
    if (!hosts.contains(node_of(id))) view.leaving.insert(id);
  return view;
}

member_fitness fitness_of(const member_state& member) {
  if (!member.has_data) return member_fitness::empty;
  if (!member.has_leader || !member.in_group) return member_fitness::leaderless;
  return member.stays ? member_fitness::healthy : member_fitness::leaving;
}

} // namespace troupe::policies::cluster

#pragma once
#include "policies/framework/node_record.hpp"
#include "policies/store/interface/autopilot.hpp"
#include "policies/store/interface/shard_map.hpp"
#include "policies/text/error.hpp"
#include <span>

/// Which nodes have a member of a shard, how the members move, and which member serves a host's requests.
namespace troupe::policies::cluster {

using node_ids = std::set<std::uint64_t>;

/// Returns the shard's hosts that have the store. If there are none, all nodes with the store stand in.
[[nodiscard]] node_ids hosts_of(const shard& s, std::span<const node_record> nodes);

/// Returns the IDs of the named nodes, if a shard can be placed on all of them now.
[[nodiscard]] error_or<node_ids> resolve_hosts(const std::vector<std::string>& names,
                                               std::span<const node_record> nodes, const node_ids& reachable);

/// Places a shard on `hosts`, or on all nodes with the store if that is empty.
[[nodiscard]] error_or<shard_map> with_hosts(shard_map map, std::uint32_t id, node_ids hosts);

/// Whether every host that stays is a live member that has caught up. Until then, the former hosts keep their votes.
[[nodiscard]] bool hosts_are_ready(const group_view& view, const node_ids& hosts);

/// What happens to the members on nodes that are no longer hosts.
enum class former_hosts : std::uint8_t { keep, demote, remove };
/// Returns the view with which `next_change` moves the group to `hosts`.
[[nodiscard]] group_view restricted_to(group_view view, const node_ids& hosts, former_hosts action);

/// Returns an error message such as "the store has no leader", which names the shard unless it is shard 0.
[[nodiscard]] std::string shard_problem(std::uint32_t shard, std::string_view problem);

/// How well a member can serve requests, from worst to best.
enum class member_fitness : std::uint8_t {
  unreachable,
  empty,      ///< It has no data yet.
  leaderless, ///< It can serve only stale reads.
  leaving,    ///< It works, but is about to leave the group.
  healthy,
};
struct member_state {
  bool has_data = false, has_leader = false, in_group = false, stays = true;
};
[[nodiscard]] member_fitness fitness_of(const member_state& member);

} // namespace troupe::policies::cluster

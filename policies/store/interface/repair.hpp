#pragma once
#include "policies/store/interface/autopilot.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include <chrono>

/// How a damaged replica of a durable shard is replaced. Raft requires a member to remember its log and its votes, so
/// the new replica is a new member, `member_id(node, life)`. The Raft configuration is the only record of the lives.
namespace troupe::policies::cluster {

/// Each repair writes this key of shard 0, and uses the key's new version as its life.
inline constexpr std::string_view member_lives_key = "/troupe/member-lives";

struct replica_identity {
  std::uint64_t member = 0;   ///< 0 if the member has the ID of its node
  std::uint64_t admitted = 0; ///< The commit index after the group added the member. A shorter log is incomplete.
};

/// The status of a member on another node.
struct peer_report {
  std::uint64_t id = 0;
  std::uint64_t commit_index = 0;
  bool supports_repair = true;
  bool damaged = false;
};

/// What a node has learned about a shard from the members that respond.
struct group_report {
  std::vector<peer_report> peers;
  std::uint64_t leader = 0;          ///< 0 unless a quorum has just confirmed it
  std::vector<group_member> members; ///< According to that leader
  bool changing = false;
};

/// Returns the node's member with the highest life, or the node's ID if it has none.
[[nodiscard]] std::uint64_t newest_member(std::span<const group_member> members, std::uint64_t node);

enum class repair_verdict : std::uint8_t { proceed, no_quorum, old_release };
/// Whether the node may give up its replica.
[[nodiscard]] repair_verdict may_repair(const group_report& group, std::uint64_t node);

/// Whether a node that has no replica must have had one. It then cannot join under its node's ID.
[[nodiscard]] bool expects_replica(const group_report& group, std::uint64_t node);

struct local_replica {
  std::uint64_t id = 0;
  bool complete = true;
};
enum class member_standing : std::uint8_t {
  valid,
  replaced,   ///< The group has another member on this node, so the files are an older copy.
  renumbered, ///< The group expects these files under the node's ID, as a leader of an older release does.
};
[[nodiscard]] member_standing standing_in(const group_report& group, const local_replica& own);

/// As `next_change`, but a replaced voter keeps its seat until its successor has caught up and can take it. Removing it
/// earlier would reduce three voters to one.
[[nodiscard]] std::vector<member_step> next_durable_change(group_view view, const autopilot_config& config = {});

/// Returns the hosts whose newest member is absent, does not respond or has not taken over its predecessor's vote.
[[nodiscard]] node_ids hosts_without_replica(std::span<const group_member> members, node_ids hosts);

/// Returns the delay after that many repairs without a clean scrub in between.
[[nodiscard]] std::chrono::seconds repair_backoff(unsigned repairs);
/// Returns the pause after a step of a scrub, which limits the average rate of reads.
[[nodiscard]] std::chrono::milliseconds scrub_pause(std::uint64_t bytes, bool finished);
/// Returns the set-aside copies to delete: all but the first and the last two.
[[nodiscard]] std::vector<std::uint64_t> surplus_copies(const std::set<std::uint64_t>& numbers);

/// Whether the cluster can do without the shard's data, because it is volatile or has only Events.
[[nodiscard]] bool is_expendable(const shard_map& map, std::uint32_t id);
/// Whether the shard's start or the current move cannot finish without that shard.
[[nodiscard]] bool waits_for(const shard_map& map, std::uint32_t id);
/// Whether the key belongs to a moving type that another shard serves.
[[nodiscard]] bool is_surplus_copy(const shard_map& map, std::uint32_t id, std::string_view key);
/// Returns the map for a backup that has no surplus copies.
[[nodiscard]] shard_map without_pending_work(shard_map map);
/// Starts an expendable shard again on all store hosts, empty and volatile, above any revision that it can have used.
/// It cancels a move that would make durable data volatile.
[[nodiscard]] shard_map with_restarted_shard(shard_map map, std::uint32_t id);
/// Returns a revision above all that an unreachable shard can have used.
[[nodiscard]] std::int64_t revision_ceiling(const shard_map& map, const shard& lost);

} // namespace troupe::policies::cluster

#include "policies/store/interface/repair.hpp"
#include <algorithm>
#include <iterator>

// A running node detects a deleted or truncated file, or a replaced journal, within 3 seconds, or 9 while nothing is
// written. Changed bytes are found by the scrub, which reads at most 512 KiB/s per shard on average, and waits 30
// seconds between passes. An older copy is detected only if the leader remembers what the member has acknowledged, or
// if the member has been replaced since.
//
// A release without repair runs a repaired replica under its node's ID, and the leader adds it again.

namespace troupe::policies::cluster {

namespace {

const group_member* member_with_id(std::span<const group_member> members, std::uint64_t id) {
  const auto found = std::ranges::find(members, id, &group_member::id);
  return found == members.end() ? nullptr : &*found;
}

} // namespace

std::uint64_t newest_member(std::span<const group_member> members, std::uint64_t node) {
  auto newest = node;
  for (const auto& member : members)
    if (node_of(member.id) == node) newest = std::max(newest, member.id);
  return newest;
}

repair_verdict may_repair(const group_report& group, std::uint64_t node) {
  const auto votes = std::ranges::count_if(group.peers, [&](const peer_report& peer) {
    const auto* member = member_with_id(group.members, peer.id);
    // Of two damaged members that still run, the one on the lower node goes first.
    return member && member->voter && member->alive && !(peer.damaged && node_of(peer.id) < node);
  });
  if (2 * votes <= std::ranges::count(group.members, true, &group_member::voter)) return repair_verdict::no_quorum;
  return std::ranges::all_of(group.peers, &peer_report::supports_repair) ? repair_verdict::proceed
                                                                         : repair_verdict::old_release;
}

bool expects_replica(const group_report& group, std::uint64_t node) {
  const auto* member = member_with_id(group.members, newest_member(group.members, node));
  return member && (member->voter || member->match > 0 || member->id != node);
}

member_standing standing_in(const group_report& group, const local_replica& own) {
  const auto node = node_of(own.id);
  const auto* newest = member_with_id(group.members, newest_member(group.members, node));
  if (!newest || newest->id == own.id || group.changing) return member_standing::valid;
  // A voter with the node's ID may have acknowledged entries that these files lack.
  return newest->id == node && !newest->voter && own.complete ? member_standing::renumbered : member_standing::replaced;
}

std::vector<member_step> next_durable_change(group_view view, const autopilot_config& config) {
  for (const auto& former : view.members) {
    const auto allowed = std::ranges::find(view.control_plane, node_of(former.id), node_of);
    if (!former.voter || allowed == view.control_plane.end() || *allowed == former.id) continue;
    const auto* successor = member_with_id(view.members, *allowed);
    if (view.leaving.contains(*allowed) || (successor && successor->voter)) continue;
    if (successor && is_ready_to_vote(*successor, view.required_index))
      return {{member_step_kind::add_voter, successor->id}, {member_step_kind::remove, former.id}};
    view.control_plane.push_back(former.id);
  }
  return next_change(view, config);
}

node_ids hosts_without_replica(std::span<const group_member> members, node_ids hosts) {
  std::erase_if(hosts, [&](std::uint64_t node) {
    const auto* newest = member_with_id(members, newest_member(members, node));
    const auto count = std::ranges::count(members, node, [](const group_member& each) { return node_of(each.id); });
    return newest && newest->alive && count == 1;
  });
  return hosts;
}

std::chrono::seconds repair_backoff(unsigned repairs) { return std::chrono::seconds((1 << std::min(repairs, 9U)) - 1); }

std::chrono::milliseconds scrub_pause(std::uint64_t bytes, bool finished) {
  constexpr std::uint64_t bytes_per_second = 512 << 10;
  const std::chrono::milliseconds paced(bytes * 1000 / bytes_per_second);
  return std::max<std::chrono::milliseconds>(paced, std::chrono::seconds(finished ? 30 : 0));
}

std::vector<std::uint64_t> surplus_copies(const std::set<std::uint64_t>& numbers) {
  if (numbers.size() <= 3) return {};
  return {std::next(numbers.begin()), std::prev(numbers.end(), 2)};
}

bool is_expendable(const shard_map& map, std::uint32_t id) {
  const auto* found = map.find(id);
  if (id == 0 || !found) return false;
  return found->in_memory || std::ranges::all_of(map.types, [id](const auto& each) {
           return each.second.shard != id || each.first == "events";
         });
}

std::int64_t revision_ceiling(const shard_map& map, const shard& lost) {
  if (lost.in_memory) return lost.in_memory->reserved;
  // Each restore or recovery has added 10^9 revisions, of which the map has no record.
  constexpr std::int64_t margin = 1'000'000'000'000;
  std::int64_t known = 0;
  for (const auto& [type, location] : map.types)
    known = std::max(known, location.since);
  return known + margin;
}

bool waits_for(const shard_map& map, std::uint32_t id) {
  const auto* found = map.find(id);
  if (found && found->founder != 0) return true;
  return !map.moves.empty() && (map.moves.front().from == id || map.moves.front().to == id);
}

bool is_surplus_copy(const shard_map& map, std::uint32_t id, std::string_view key) {
  return std::ranges::any_of(map.moves, [&](const shard_move& move) {
    return shard_of(map, move.type) != id && key.starts_with("/registry/" + move.type + "/");
  });
}

shard_map without_pending_work(shard_map map) {
  map.moves.clear();
  for (auto& each : map.shards)
    each.founder = 0;
  return map;
}

shard_map with_restarted_shard(shard_map map, std::uint32_t id) {
  const auto lost = std::ranges::find(map.shards, id, &shard::id);
  if (!is_expendable(map, id)) return map;
  for (auto& move : map.moves) {
    if (move.to != id || lost->in_memory || move.type == "events") continue;
    // The type must stay on disk. The last phase of the reverse move opens its fence again, and a gap in the count of
    // moves makes the watch caches reload it.
    std::swap(move.from, move.to);
    move.phase = move_phase::placed;
    move.fence = std::max<std::int64_t>(move.fence, 1);
    map.types.try_emplace(move.type, type_location{.shard = move.to, .since = 1, .until = 1}).first->second.moves += 2;
  }
  auto group = forsaken(lost->in_memory.value_or(volatile_group{}));
  group.reserved = revision_ceiling(map, *lost);
  ++group.losses;
  *lost = {.id = id, .in_memory = std::move(group)};
  ++map.changes;
  return map;
}

} // namespace troupe::policies::cluster

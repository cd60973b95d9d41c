#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

/// Who may vote in a shard that is kept in memory only, and when all of it is lost.
///
/// Raft lets a voter forget nothing. So a process that has lost its memory is not the voter that it was: each time it
/// begins anew it is another member, with an id of its own, whom a leader has to take in. The record below says who the
/// members are. It lies in the map of shards, in shard 0, which forgets nothing: its changes have one order.
///
///   a process starts      `with_life`: a new member. The one that its node was before is gone for good
///   the leader changes    `with_voters`, before it does: so it is always known whose majority can decide something
///   the voters
///   a majority is gone    nothing can be decided any more. The life that makes it so begins a new, empty group, whose
///                         revisions go on above all that were handed out
///   no leader for long,   who remembers gives up what it has, if that makes it certain that a majority is gone, and
///   and some are gone     those who remember could not elect a leader among themselves
namespace troupe::policies::cluster {

struct volatile_group {
  std::map<std::uint64_t, std::uint64_t> lives; ///< by node: the number of its newest life; never goes back
  std::uint64_t ended = 0;                      ///< lives up to this one were of groups that are no more
  std::uint64_t term = 0;                       ///< of the leader that has told `voters`; 0: the founder alone
  std::vector<std::vector<std::uint64_t>> voters; ///< members, by configuration: one of these is in force
  std::set<std::uint64_t> waiting;              ///< members that have had no leader for long
  std::int64_t begun_at = 1;                    ///< revision with which the group began
  std::int64_t reserved = 1;                    ///< no revision above this one is handed out
  std::int64_t losses = 0;                      ///< so often everything was lost
  bool operator==(const volatile_group&) const = default;
};

/// So many revisions are reserved at a time; a member that comes nearer than the margin to their end refuses writes.
/// The margin is more than what can be in a log and not yet counted.
inline constexpr std::int64_t revisions_step = std::int64_t{1} << 24, revisions_margin = std::int64_t{1} << 20;

/// The id of a node's member in one of its lives. In a durable shard, the life is 0 until the first repair.
[[nodiscard]] constexpr std::uint64_t member_id(std::uint64_t node, std::uint64_t life) noexcept {
  return life << 32 | node;
}
[[nodiscard]] constexpr std::uint64_t node_of(std::uint64_t member) noexcept { return member & 0xffff'ffff; }

/// What the node is now in the group; none if its newest life was of a former one.
[[nodiscard]] std::optional<std::uint64_t> member_of(const volatile_group& g, std::uint64_t node);
/// That member will never say anything again.
[[nodiscard]] bool gone(const volatile_group& g, std::uint64_t member);
/// It has to begin the group, with itself as the only voter: nobody else is in it.
[[nodiscard]] bool founds(const volatile_group& g, std::uint64_t member);

/// The node begins a new life, or begins a new group if the old one can't go on. `removed`: nodes that have left the
/// cluster for good.
[[nodiscard]] volatile_group with_life(volatile_group g, std::uint64_t node, const std::set<std::uint64_t>& removed);

/// What a leader tells: the configuration in force, committed in its own term, and the one that it wants to change to.
struct ballot {
  std::uint64_t leader = 0, term = 0;
  std::vector<std::vector<std::uint64_t>> voters;
};
/// None if the leader has been replaced, or a member is not of this group: then it must change nothing.
[[nodiscard]] std::optional<volatile_group> with_voters(volatile_group g, const ballot& b);

/// Whether a member has missed a leader for long.
[[nodiscard]] volatile_group with_waiting(volatile_group g, std::uint64_t member, bool waits);
/// Whether others take this member, the only voter, for dead.
[[nodiscard]] bool is_missed(const volatile_group& g, std::uint64_t member);
/// It leads and says so: a link between two nodes is no reason to give the group up.
[[nodiscard]] volatile_group with_answer(volatile_group g, std::uint64_t member);

/// Whether a member that waits should give up what it remembers and begin a new life.
[[nodiscard]] bool gives_up(const volatile_group& g, std::uint64_t member, const std::set<std::uint64_t>& removed);

/// Of a cluster that begins anew without the others who were in it: nobody is waited for.
[[nodiscard]] volatile_group forsaken(volatile_group g);

/// Enough revisions reserved for a group that has got so far; unchanged if there are.
[[nodiscard]] volatile_group with_revisions(volatile_group g, std::int64_t reached);

} // namespace troupe::policies::cluster

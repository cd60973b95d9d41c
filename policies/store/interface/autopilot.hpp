#pragma once
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// Who votes in the store: brings the group to the wanted odd number of voters out of the control-plane nodes, and
/// replaces voters that are gone for long, in steps that never cost a majority.
namespace troupe::policies::cluster {

/// Where the wanted number lies in shard 0, as a decimal number; without it three are wanted.
inline constexpr std::string_view wanted_voters_key = "/troupe/voters";
/// 1, 3 or 5; else none.
[[nodiscard]] std::optional<std::uint32_t> parse_wanted_voters(std::string_view text);

struct group_member {
  std::uint64_t id = 0;
  bool voter = false;
  std::uint64_t match = 0;       ///< its log agrees with the leader's up to here
  bool alive = false;            ///< heard just now
  std::int64_t dead_seconds = 0; ///< since it was last heard
  bool impaired = false;
};

struct group_view {
  std::uint64_t leader = 0;                   ///< who asks
  std::uint64_t required_index = 0;           ///< A member with a shorter log is lagging; see `lag_window`.
  std::vector<group_member> members;
  std::vector<std::uint64_t> control_plane;   ///< nodes that belong to the cluster and may be members
  std::set<std::uint64_t> leaving;            ///< of these: who is being taken out, and must not vote any more
  std::uint64_t preferred_voter = 0;          ///< If the group has one voter, it should be this one. 0 means any.
};

/// How long after its commit a member may lack an entry. Unlike a number of entries, time accounts for their size and
/// for the speed of the member's link and disk.
inline constexpr std::chrono::seconds member_lag_max{1};

class lag_window {
public:
  /// Records the commit index. Returns the index of `member_lag_max` ago, or a later one if that is unknown.
  [[nodiscard]] std::uint64_t advance(std::chrono::nanoseconds now, std::uint64_t commit_index);

private:
  std::deque<std::pair<std::chrono::nanoseconds, std::uint64_t>> samples_;
};

/// Whether the member is alive, is not impaired and has caught up.
[[nodiscard]] bool is_ready_to_vote(const group_member& member, std::uint64_t required_index) noexcept;
/// Returns how many of the `working` voters can fail without the loss of the quorum.
[[nodiscard]] std::size_t spare_voters(std::size_t voters, std::size_t working) noexcept;

struct autopilot_config {
  std::uint32_t voters = 3;                   ///< wanted; odd
  std::int64_t replace_after_seconds = 300;   ///< a voter silent for so long gives its place to a learner
};

/// `hand_over`: the leader has to go, and gives its office to that voter.
enum class member_step_kind : std::uint8_t { add_voter, add_learner, remove, hand_over };
struct member_step {
  member_step_kind what;
  std::uint64_t id;
  bool operator==(const member_step&) const = default;
};

/// So many vote when all is well: an odd number, because a group of two stops when either is lost, not more than
/// wanted, and not more than there are nodes that stay.
[[nodiscard]] std::size_t voters_at_rest(std::size_t nodes, std::uint32_t wanted) noexcept;

/// The next change, to be made as one; empty if all is well or nothing safe can be done now. The number of voters is
/// odd after it, and a majority of them lives.
[[nodiscard]] std::vector<member_step> next_change(const group_view& view, const autopilot_config& config = {});
/// Who votes after a change, if those do before; in order.
[[nodiscard]] std::vector<std::uint64_t> voters_after(std::vector<std::uint64_t> voters,
                                                      const std::vector<member_step>& change);

} // namespace troupe::policies::cluster

#pragma once
#include <cstdint>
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
};

struct group_view {
  std::uint64_t leader = 0;                   ///< who asks
  std::uint64_t last_index = 0;               ///< of the leader's log
  std::vector<group_member> members;
  std::vector<std::uint64_t> control_plane;   ///< nodes that belong to the cluster and may be members
  std::set<std::uint64_t> leaving;            ///< of these: who is being taken out, and must not vote any more
  std::uint64_t preferred_voter = 0;          ///< If the group has one voter, it should be this one. 0 means any.
};

struct autopilot_config {
  std::uint32_t voters = 3;                   ///< wanted; odd
  std::uint64_t lag_max = 1'000;              ///< entries that a learner may be behind when it is promoted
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

#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <span>

/// When a member's disk is unfit, and which member then leads.
namespace troupe::policies::cluster {

/// Rates a disk by the duration of the log's syncs. All times must exclude periods in which the process did not run.
class sync_rating {
public:
  using duration = std::chrono::nanoseconds;
  static constexpr duration hung_after = std::chrono::seconds(4);

  /// `pending` is the age of the write in progress, or zero.
  void advance(duration elapsed, duration pending);
  void synced(duration took);

  /// Several consecutive syncs were slow. That alone is no reason for a failover.
  [[nodiscard]] bool is_slow() const { return slow_.is_active; }
  /// Syncs take so long that requests time out. This includes a hung disk.
  [[nodiscard]] bool is_stalled() const { return stalled_.is_active; }
  [[nodiscard]] bool is_hung() const { return hung_.is_active; }

private:
  /// Consecutive syncs that each took at least `threshold`.
  struct streak {
    void add(duration took);
    void advance(duration elapsed, duration pending);

    duration threshold{};
    duration total{}, age{};
    duration quiet{}; ///< Since a sync last exceeded the threshold
    std::uint64_t syncs = 0;
    bool is_active = false;
  };
  streak slow_{std::chrono::milliseconds(400)}, stalled_{std::chrono::milliseconds(750)}, hung_{hung_after};
};

/// The running control-plane nodes that a voter has links to, from best to worst.
enum class voter_reach : std::uint8_t { all_servers, all_voters, some_voters };

/// Another voter, as the leader sees it.
struct successor_candidate {
  std::uint64_t id = 0, match = 0;
  bool is_alive = false, is_replicating = false, is_impaired = false;
  voter_reach reach = voter_reach::all_servers;
};

/// Returns the voter that takes over from an unfit leader, or 0 if the leader must stay. A leader that cannot write
/// cannot vote for its successor. `last_tried` is chosen only if there is no alternative. An unimpaired leader passes
/// its own reach as `to_beat`. Each transfer then improves the reach, so the leadership cannot move in a circle.
[[nodiscard]] std::uint64_t choose_successor(std::span<const successor_candidate> others, bool leader_can_vote,
                                             std::uint64_t last_tried, std::optional<voter_reach> to_beat = {});

enum class voter_space : std::uint8_t { ample, low, critical };

struct follower_disk {
  voter_space space = voter_space::ample;
  bool is_fit = false; ///< Its host is linked and unimpaired.
};

/// Returns the space of the fullest follower, or `ample` if a quorum can spare the full ones. `voters` includes the
/// leader.
[[nodiscard]] voter_space space_of_followers(std::span<const follower_disk> followers, std::size_t voters);

} // namespace troupe::policies::cluster

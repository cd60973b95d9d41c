#pragma once
#include <chrono>
#include <cstdint>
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

/// Another voter, as the leader sees it.
struct successor_candidate {
  std::uint64_t id = 0, match = 0;
  bool is_alive = false, is_replicating = false, is_impaired = false;
};

/// Returns the voter that takes over from an impaired leader, or 0 if the leader must stay. A leader that cannot write
/// cannot vote for its successor. `last_tried` is chosen only if there is no alternative.
[[nodiscard]] std::uint64_t choose_successor(std::span<const successor_candidate> others, bool leader_can_vote,
                                             std::uint64_t last_tried);

} // namespace troupe::policies::cluster

#pragma once
#include "policies/framework/health/fitness_notice.hpp"
#include "policies/framework/health/host_rank.hpp"
#include <chrono>
#include <map>
#include <set>
#include <span>
#include <string>

namespace troupe::policies::cluster {

/// Detects a restart loop from the links to one peer. A new link to the same process is not a restart.
class restart_history {
public:
  using instant = std::chrono::steady_clock::time_point;
  /// A process that stays up or down for this long ends the loop.
  static constexpr std::chrono::seconds stable_time{20};

  void linked(const std::string& process, instant now);
  void unlinked(instant now);
  void stop_announced() { is_planned_ = true; }
  [[nodiscard]] bool is_looping(instant now) const;

private:
  void note_change(instant now);

  std::string process_;
  instant changed_at_{};
  std::uint64_t restarts_ = 0;
  bool is_planned_ = false, is_linked_ = false, was_unlinked_ = false;
};

/// What a host knows about one peer.
struct peer_fitness {
  std::set<health::notice_kind> notices; ///< From all publishers
  restart_history restarts;
  /// Counts pings and not time, so that a process that was paused does not blame its peers.
  std::uint64_t unanswered_pings = 0;
  int probation_rounds = 0; ///< Counts down after the peer has missed pings.
  int stuck_rounds = 0;     ///< Since the probation began

  void start_round(bool is_pinged);
  [[nodiscard]] bool is_responsive() const { return probation_rounds == 0; }
  /// Whether the peer is stuck for this host but not for another one, so that either end may be at fault. A slow peer
  /// also stalls its link to the next leader, so the finding expires.
  [[nodiscard]] bool has_stalled_link() const;
  [[nodiscard]] bool is_stuck() const { return unanswered_pings > 3; }
  [[nodiscard]] bool is_impaired() const;
  [[nodiscard]] health::host_rank rank() const;
};

struct ranked_peer {
  std::uint64_t id = 0;
  peer_fitness fitness{};
  bool is_linked = false, serves_api = false, control_plane = false;
  bool is_candidate = false; ///< It can hold the Lease of an elected component.
};

struct own_fitness {
  std::uint64_t id = 0;
  bool control_plane = false, has_member = false;
  bool has_lost_quorum = false, is_impaired = false, is_stopping = false;
  bool has_low_disk = false, has_critical_disk = false;
  std::set<std::uint64_t> cuts{}; ///< The control-plane nodes that only other nodes reach
};

struct fitness_summary {
  std::map<std::uint64_t, health::host_rank> unfit_peers;
  std::set<std::uint64_t> impaired_peers; ///< Only those with a link
  std::set<std::uint64_t> partitioned;    ///< May include this host
  health::host_rank own_rank = health::host_rank::fit;
  bool has_fit_server = false; ///< Another API server is linked and fit.
  bool is_lagging = false;     ///< This host's store member is behind.
};

[[nodiscard]] fitness_summary summarize_fitness(const own_fitness& own, std::span<const ranked_peer> peers);

/// Returns what this host publishes about itself and its peers.
[[nodiscard]] health::notice_set notices_to_publish(const own_fitness& own, std::span<const ranked_peer> peers,
                                                    restart_history::instant now);

/// Throws `invariant_violation` if acting on the two results above could move a duty to a host that is no better.
void check_fitness(const own_fitness& own, std::span<const ranked_peer> peers, const fitness_summary& summary,
                   const health::notice_set& published);

} // namespace troupe::policies::cluster

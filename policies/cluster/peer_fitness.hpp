#pragma once
#include "policies/framework/health/host_rank.hpp"
#include <chrono>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>

namespace troupe::policies::cluster {

/// A fact about a node. Hosts publish it by offering a role, which an older release ignores.
enum class fitness_notice : std::uint8_t {
  reporting,       ///< The node's process publishes notices.
  stopping,        ///< The process stops on purpose.
  impaired,        ///< The node has an impairment.
  no_quorum,       ///< The node cannot read the store. A control-plane node also reports this of a stuck worker.
  restarting,      ///< From a peer: the node is in a restart loop.
  impaired_worker, ///< From a control-plane node: repeats `impaired`, because workers have no links to each other.
  linked,          ///< From a control-plane node: it has a link to this control-plane node.
  partitioned,     ///< The control-plane node lacks a link to a node that is `linked`, or that link has stalled.
  responsive,      ///< From a control-plane node: this control-plane node has responded to its recent pings.
};
inline constexpr fitness_notice fitness_notices[] = {
    fitness_notice::reporting, fitness_notice::stopping,    fitness_notice::impaired,
    fitness_notice::no_quorum, fitness_notice::restarting,  fitness_notice::impaired_worker,
    fitness_notice::linked,    fitness_notice::partitioned, fitness_notice::responsive};
inline constexpr std::string_view notice_role_prefix = "fitness/";

[[nodiscard]] std::string notice_role(std::uint64_t node, fitness_notice notice);
/// Returns whether the role is a notice that this worker may publish.
[[nodiscard]] bool is_worker_notice(std::uint64_t worker, std::string_view role);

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
  std::set<fitness_notice> notices;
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
  bool is_linked = false, serves_api = false;
};

struct own_fitness {
  std::uint64_t id = 0;
  bool control_plane = false, has_member = false;
  bool has_lost_quorum = false, is_impaired = false, is_partitioned = false;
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

} // namespace troupe::policies::cluster

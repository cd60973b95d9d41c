#include "policies/cluster/peer_fitness.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/mutations.hpp"
#include <algorithm>
#include <utility>

namespace troupe::policies::cluster {

void restart_history::note_change(instant now) {
  if (now >= changed_at_ + stable_time) restarts_ = 0;
  changed_at_ = now;
}

void restart_history::linked(const std::string& process, instant now) {
  is_linked_ = true;
  if (process == process_) return;
  if (!process_.empty() && !is_planned_) {
    note_change(now);
    ++restarts_;
  }
  process_ = process;
  is_planned_ = was_unlinked_ = false;
}

void restart_history::unlinked(instant now) {
  is_linked_ = false;
  // A link that keeps failing must not prolong the loop.
  if (!std::exchange(was_unlinked_, true) && !is_planned_) note_change(now);
}

bool restart_history::is_looping(instant now) const {
  // The third exit is counted before the next process confirms it, so that this process gets no duties.
  const auto exits = restarts_ + (is_linked_ || is_planned_ ? 0U : 1U);
  return exits >= 3 && now < changed_at_ + stable_time;
}

void peer_fitness::start_round(bool is_pinged) {
  constexpr int probation_length = 150;
  unanswered_pings = is_pinged ? unanswered_pings + 1 : 0;
  // The probation begins a round early, so that no host reports a blocked process as responsive once it is stuck.
  const bool has_missed_pings = unanswered_pings > (active(mutations::bug::late_probation) ? 4U : 2U);
  probation_rounds = has_missed_pings ? probation_length : std::max(probation_rounds - 1, 0);
  stuck_rounds = is_responsive() ? 0 : stuck_rounds + (is_stuck() ? 1 : 0);
}

bool peer_fitness::has_stalled_link() const {
  constexpr int stalled_rounds_max = 15;
  return is_stuck() && stuck_rounds <= stalled_rounds_max && notices.contains(health::notice_kind::responsive);
}

bool peer_fitness::is_impaired() const {
  return notices.contains(health::notice_kind::impaired) || notices.contains(health::notice_kind::impaired_worker) ||
         notices.contains(health::notice_kind::restarting);
}

health::host_rank peer_fitness::rank() const {
  if (is_stuck() || notices.contains(health::notice_kind::no_quorum)) return health::host_rank::unavailable;
  return is_impaired() ? health::host_rank::impaired : health::host_rank::fit;
}

fitness_summary summarize_fitness(const own_fitness& own, std::span<const ranked_peer> peers) {
  using health::host_rank;
  fitness_summary out;
  if (!own.cuts.empty()) out.partitioned.insert(own.id);
  auto best_server = host_rank::unavailable;
  for (const auto& peer : peers) {
    const auto rank = peer.fitness.rank();
    if (rank != host_rank::fit) out.unfit_peers[peer.id] = rank;
    if (peer.fitness.notices.contains(health::notice_kind::partitioned)) out.partitioned.insert(peer.id);
    if (peer.is_linked && peer.fitness.is_impaired()) out.impaired_peers.insert(peer.id);
    if (peer.is_linked && peer.serves_api) best_server = std::min(best_server, rank);
  }
  if (own.control_plane ? own.has_lost_quorum : best_server == host_rank::unavailable)
    out.own_rank = host_rank::unavailable;
  else if (own.is_impaired)
    out.own_rank = host_rank::impaired;
  out.has_fit_server = best_server == host_rank::fit;
  // Another server reads the store in time, so this host's member is behind, although it may know its leader.
  out.is_lagging = own.has_member && own.has_lost_quorum && out.has_fit_server && own.cuts.empty();
  return out;
}

health::notice_set notices_to_publish(const own_fitness& own, std::span<const ranked_peer> peers,
                                      restart_history::instant now) {
  using enum health::notice_kind;
  health::notice_set out{{own.id, reporting}};
  if (own.is_stopping) out.insert({own.id, stopping});
  if (own.is_impaired) out.insert({own.id, impaired});
  if (own.has_lost_quorum) out.insert({own.id, no_quorum});
  if (own.control_plane && own.has_low_disk) out.insert({own.id, disk_low});
  if (own.control_plane && own.has_low_disk && own.has_critical_disk) out.insert({own.id, disk_critical});
  for (const auto peer : own.cuts)
    out.insert({{own.id, partitioned}, {own.id, cut, peer}});
  for (const auto& peer : peers) {
    if (peer.fitness.restarts.is_looping(now)) out.insert({peer.id, restarting});
    if (!peer.control_plane) {
      if (peer.is_candidate && peer.fitness.notices.contains(impaired)) out.insert({peer.id, impaired_worker});
      // Only the quorum shows that the fault is not on this side of the link.
      if (peer.fitness.is_stuck() && !own.has_lost_quorum) out.insert({peer.id, no_quorum});
    } else if (own.control_plane && peer.is_linked) {
      out.insert({peer.id, linked});
      if (peer.fitness.is_responsive()) out.insert({peer.id, responsive});
    }
  }
  return out;
}

void check_fitness(const own_fitness& own, std::span<const ranked_peer> peers, const fitness_summary& summary,
                   const health::notice_set& published) {
  using enum health::notice_kind;
  bool has_successor = false;
  for (const auto& peer : peers) {
    const bool is_fit = !summary.unfit_peers.contains(peer.id);
    has_successor = has_successor || (peer.is_linked && peer.serves_api && is_fit);
    invariant(!peer.fitness.is_stuck() || !published.contains({peer.id, responsive}),
              "no host reports a stuck peer as responsive");
    invariant(!is_fit || !(peer.fitness.is_stuck() || peer.fitness.is_impaired()),
              "a stuck or impaired peer is never ranked as fit");
    invariant(!own.cuts.contains(peer.id) || (own.control_plane && peer.control_plane),
              "only a link between control-plane nodes counts as cut");
  }
  invariant(!summary.has_fit_server || has_successor, "a host steps aside only for a linked and fit API server");
  invariant(!summary.is_lagging || (has_successor && own.cuts.empty()),
            "neither a lost quorum nor a cut link makes a host impaired");
  invariant(published.contains({own.id, reporting}), "each host publishes a notice that shows its format to peers");
}

} // namespace troupe::policies::cluster

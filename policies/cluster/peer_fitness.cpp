#include "policies/cluster/peer_fitness.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <utility>

namespace troupe::policies::cluster {

std::string notice_role(std::uint64_t node, fitness_notice notice) {
  constexpr std::array names{"reporting",       "stopping", "impaired",    "no-quorum", "restarting",
                             "impaired-worker", "linked",   "partitioned", "responsive"};
  return fmt::format("{}{}/{}", notice_role_prefix, node, names.at(static_cast<std::size_t>(notice)));
}

bool is_worker_notice(std::uint64_t worker, std::string_view role) {
  if (!role.starts_with(notice_role_prefix)) return false;
  return role == notice_role(worker, fitness_notice::reporting) ||
         role == notice_role(worker, fitness_notice::stopping) || role == notice_role(worker, fitness_notice::impaired);
}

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
  probation_rounds = unanswered_pings > 2 ? probation_length : std::max(probation_rounds - 1, 0);
  stuck_rounds = is_responsive() ? 0 : stuck_rounds + (is_stuck() ? 1 : 0);
}

bool peer_fitness::has_stalled_link() const {
  constexpr int stalled_rounds_max = 15;
  return is_stuck() && stuck_rounds <= stalled_rounds_max && notices.contains(fitness_notice::responsive);
}

bool peer_fitness::is_impaired() const {
  return notices.contains(fitness_notice::impaired) || notices.contains(fitness_notice::impaired_worker) ||
         notices.contains(fitness_notice::restarting);
}

health::host_rank peer_fitness::rank() const {
  if (is_stuck() || notices.contains(fitness_notice::no_quorum)) return health::host_rank::unavailable;
  return is_impaired() ? health::host_rank::impaired : health::host_rank::fit;
}

fitness_summary summarize_fitness(const own_fitness& own, std::span<const ranked_peer> peers) {
  using health::host_rank;
  fitness_summary out;
  if (own.is_partitioned) out.partitioned.insert(own.id);
  auto best_server = host_rank::unavailable;
  for (const auto& peer : peers) {
    const auto rank = peer.fitness.rank();
    if (rank != host_rank::fit) out.unfit_peers[peer.id] = rank;
    if (peer.fitness.notices.contains(fitness_notice::partitioned)) out.partitioned.insert(peer.id);
    if (peer.is_linked && peer.fitness.is_impaired()) out.impaired_peers.insert(peer.id);
    if (peer.is_linked && peer.serves_api) best_server = std::min(best_server, rank);
  }
  if (own.control_plane ? own.has_lost_quorum : best_server == host_rank::unavailable)
    out.own_rank = host_rank::unavailable;
  else if (own.is_impaired)
    out.own_rank = host_rank::impaired;
  out.has_fit_server = best_server == host_rank::fit;
  // Another server reads the store in time, so this host's member is behind, although it may know its leader.
  out.is_lagging = own.has_member && own.has_lost_quorum && out.has_fit_server && !own.is_partitioned;
  return out;
}

} // namespace troupe::policies::cluster

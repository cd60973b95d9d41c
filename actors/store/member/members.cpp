#include "actors/store/member/members.hpp"
#include "actors/store/interface/error.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::store {

command_result membership_admin::change(const member_change& request) {
  if (!member_.is_leader()) return member_.not_leader();
  std::vector<raft::membership_change> changes;
  changes.reserve(request.steps.size());
  for (const auto& step : request.steps) changes.push_back({static_cast<raft::change_kind>(step.what), {step.id}});
  const auto id = member_.fsm().change_members(changes);
  if (!id) return to_error(id.error());
  member_.wake();
  auto promise = member_.self()->make_promise<shared<command_response>>();
  proposals_.track(*id, asker(promise));
  return promise;
}

bool membership_admin::changing() const {
  const auto& fsm = member_.fsm();
  const auto& log = fsm.entries_log();
  if (fsm.members().joint() || log.members_index() > fsm.commit_index()) return true;
  // Until a leader has committed an entry of its own term, it does not know the outcome of a predecessor's change.
  return member_.is_leader() && log.term(fsm.commit_index()) != fsm.term();
}

bool membership_admin::is_impaired(raft::server_id member) const {
  return host_.is_peer_impaired(policies::cluster::node_of(member.value));
}

/// Counts the other voters that are reachable and unimpaired.
std::size_t membership_admin::fit_voters() const {
  return static_cast<std::size_t>(std::ranges::count_if(member_.fsm().members().voters, [this](raft::server_id id) {
    return id.value != config_.self && peers_.contains(id.value) && !is_impaired(id);
  }));
}

bool membership_admin::has_quorum_without_self() const {
  const auto& members = member_.fsm().members();
  return !members.joint() && 2 * fit_voters() > members.voters.size();
}

policies::cluster::voter_reach membership_admin::reach_of(raft::server_id member) const {
  using policies::cluster::voter_reach;
  const auto node = policies::cluster::node_of(member.value);
  // The notices of a voter behind a stalled link do not arrive.
  if (member.value != config_.self && host_.rank_of(node) == host_rank::unavailable) return voter_reach::some_voters;
  if (!host_.is_partitioned(node)) return voter_reach::all_servers;
  const bool misses_voter = std::ranges::any_of(member_.fsm().members().voters, [&](raft::server_id other) {
    return notices_.is_cut(node, policies::cluster::node_of(other.value));
  });
  return misses_voter ? voter_reach::some_voters : voter_reach::all_voters;
}

void membership_admin::step_aside(bool can_vote) {
  // A fault may affect all hosts, and their reports take a moment to arrive.
  constexpr std::chrono::seconds report_delay{1};
  constexpr std::chrono::seconds extra_time{2}, retry_step{4};
  auto& fsm = member_.fsm();
  const bool is_unfit =
      host_.is_impaired() || (member_.is_leader() && reach_of(fsm.id()) != policies::cluster::voter_reach::all_servers);
  fsm.set_reluctant(host_.is_impaired() && fit_voters() > 0);
  if (!is_unfit) {
    next_handover_ = member_.now() + report_delay;
    handovers_ = 0;
    last_successor_ = 0;
    return;
  }
  if (!accepts_writes() || member_.now() < next_handover_) return;
  std::vector<policies::cluster::successor_candidate> others;
  for (const auto& peer : fsm.progress_of_members())
    if (peer.id != fsm.id() && std::ranges::count(fsm.members().voters, peer.id) > 0)
      others.push_back({.id = peer.id.value,
                        .match = peer.match.value,
                        .is_alive = peer.alive,
                        .is_replicating = peer.state == raft::progress_state::replicate,
                        .is_impaired = is_impaired(peer.id),
                        .reach = reach_of(peer.id)});
  std::optional<policies::cluster::voter_reach> to_beat;
  if (!host_.is_impaired()) to_beat = reach_of(fsm.id());
  const auto successor = policies::cluster::choose_successor(others, can_vote, last_successor_, to_beat);
  const auto extra_ticks = static_cast<std::uint64_t>(extra_time / config_.tick);
  if (successor == 0 || !fsm.transfer_leadership({successor}, extra_ticks)) return;
  spdlog::warn("store: impaired_leader_transfers shard={} to={}", config_.shard, successor);
  last_successor_ = successor;
  // Each attempt holds writes back, and a host of an older release may return the leadership.
  handovers_ = std::min(handovers_ + 1, 8);
  next_handover_ = member_.now() + retry_step * handovers_;
}

command_result membership_admin::transfer_leadership(const leadership_transfer& request,
                                                     std::chrono::nanoseconds extra_time) {
  if (!member_.is_leader()) return member_.not_leader();
  raft::server_id target{request.to};
  if (!target) {
    std::pair<bool, std::uint64_t> best{false, 0};
    for (const auto& peer : member_.fsm().progress_of_members()) {
      if (peer.id.value == config_.self || peer.learner || !peers_.contains(peer.id.value)) continue;
      const std::pair<bool, std::uint64_t> rank{peer.alive && !is_impaired(peer.id), peer.match.value};
      if (rank < best) continue;
      best = rank;
      target = peer.id;
    }
    if (!target) return make_error(errc::unavailable, "no other voter can be reached");
  }
  const auto extra_ticks = static_cast<std::uint32_t>(extra_time / config_.tick);
  if (auto ok = member_.fsm().transfer_leadership(target, extra_ticks); !ok) return to_error(ok.error());
  member_.wake();
  auto promise = member_.self()->make_promise<shared<command_response>>();
  const auto timeout = (config_.election_ticks + extra_ticks + 1) * config_.tick; // Raft has given up by then.
  if (target.value == config_.self) promise.deliver(share(command_response{}));
  else transfers_.push_back({promise, member_.now() + timeout});
  return promise;
}

void membership_admin::finish_transfers() {
  if (transfers_.empty() || member_.is_leader() || proposals_.size() > 0) return;
  for (const auto& transfer : std::exchange(transfers_, {})) transfer.promise.deliver(share(member_.response()));
}

void membership_admin::expire_transfers() {
  std::erase_if(transfers_, [this](const pending_command& transfer) {
    if (member_.now() < transfer.deadline) return false;
    transfer.promise.deliver(make_error(errc::unavailable, "the leadership transfer timed out"));
    return true;
  });
}

void membership_admin::stop() {
  for (const auto& transfer : std::exchange(transfers_, {}))
    transfer.promise.deliver(store_stopped(errc::may_have_happened));
}

} // namespace troupe::actors::store

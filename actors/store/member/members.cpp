#include "actors/store/member/members.hpp"
#include "actors/store/interface/error.hpp"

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

command_result membership_admin::transfer_leadership(const leadership_transfer& request) {
  if (!member_.is_leader()) return member_.not_leader();
  raft::server_id target{request.to};
  if (!target) {
    raft::log_index furthest;
    for (const auto& peer : member_.fsm().progress_of_members()) {
      if (peer.id.value == config_.self || peer.learner || !peers_.contains(peer.id.value)) continue;
      if (peer.match < furthest) continue;
      furthest = peer.match;
      target = peer.id;
    }
    if (!target) return make_error(errc::unavailable, "no other voter can be reached");
  }
  if (auto ok = member_.fsm().transfer_leadership(target); !ok) return to_error(ok.error());
  member_.wake();
  auto promise = member_.self()->make_promise<shared<command_response>>();
  const auto timeout = (config_.election_ticks + 1) * config_.tick; // Raft gives up after an election timeout.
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

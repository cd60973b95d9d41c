#include "policies/volumes/move_coordinator.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/volumes/move_group.hpp"
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

constexpr std::string_view lost_move_error = "the move timed out, or another operation changed the volume";

api::json::object volume_with_move(const api::object& stored, const volumes::volume_move& record) {
  api::json::object body(stored.body(), api::json::storage_ptr());
  volumes::set_move(body, record);
  return body;
}

} // namespace

move_coordinator::move_coordinator(volumes::volume_move record, api::object_ptr target)
    : record_(std::move(record)), target_(std::move(target)), known_(record_.volumes.size()) {
  invariant(!known_.empty(), "a move has a volume");
}

std::optional<volumes::volume_move> move_coordinator::state_in(const api::object* stored) const {
  const auto state = stored ? volumes::move_of(*stored) : std::nullopt;
  return state && state->id == record_.id ? state : std::nullopt;
}

bool move_coordinator::may_continue(const api::object& stored) const {
  const auto state = state_in(&stored);
  return state && !state->decided() && volumes::node_of(stored) == record_.from;
}

move_coordinator::volume_update move_coordinator::renewal(const api::object& first_volume) const {
  invariant(holds_lease(), "only an undecided move is renewed");
  if (!may_continue(first_volume)) return failure(std::string(lost_move_error));
  return volume_with_move(first_volume, record_);
}

move_coordinator::volume_update move_coordinator::update(const api::object& stored) const {
  if (step_ == move_step::roll_back) {
    const auto state = state_in(&stored);
    if (!state || state->decided()) return std::nullopt;
    return volume_with_move(stored, record_);
  }
  invariant(step_ == move_step::record_move || step_ == move_step::block_scheduling || step_ == move_step::commit,
            "the step of a move writes a volume");
  const bool is_allowed = step_ == move_step::record_move
                              ? !volumes::is_moving(stored) && volumes::node_of(stored) == record_.from
                              : may_continue(stored);
  if (!is_allowed) return failure(std::string(lost_move_error));
  auto body = volume_with_move(stored, record_);
  if (step_ == move_step::commit) volumes::commit_move(body, record_, *target_);
  return body;
}

void move_coordinator::completed() {
  switch (step_) {
  case move_step::prepare:
    return enter(move_step::record_move);
  case move_step::record_move:
    return advance_volume(move_step::await_controller);
  case move_step::open_transfers:
    for (auto& each : known_)
      each.target.state = volume_copy::visibility::hidden;
    return enter(move_step::copy_live);
  case move_step::block_scheduling:
    known_[position_].is_blocked = true;
    return advance_volume(move_step::hide_source);
  case move_step::commit:
  case move_step::roll_back:
    return enter(move_step::read_outcome);
  default:
    invariant_failed("the step of a move has no result");
  }
}

void move_coordinator::observed(const api::object_ptr& stored) {
  const auto state = state_in(stored.get());
  switch (step_) {
  case move_step::await_controller:
    // The deadline shows that a controller would clean up after a crash.
    if (state && state->deadline != 0) return enter(move_step::open_transfers);
    awaited_ = "the volume controller, which must run a release that can move volumes";
    return;
  case move_step::read_outcome:
    has_moved_ = stored && volumes::node_of(*stored) == record_.to;
    return enter(move_step::release_nodes);
  case move_step::await_cleanup: {
    if (!state) return advance_volume(move_step::done);
    const bool is_deleting = state->phase == volumes::volume_move::stage::deleting;
    awaited_ = fmt::format("node {} to {} its copy", is_deleting == has_moved_ ? record_.from : record_.to,
                           is_deleting ? "delete" : "activate");
    return;
  }
  default:
    invariant_failed("the step of a move reads a volume");
  }
}

void move_coordinator::copied(api::duration elapsed) {
  invariant(step_ == move_step::copy_live || step_ == move_step::copy_final, "the step of a move copies data");
  // A pod can write to a visible copy at any time.
  for (auto& each : known_)
    each.target.is_current = !each.source.is_visible();
  if (step_ == move_step::copy_final) return enter(move_step::commit);
  passes_.push_back(elapsed);
  if (!needs_another_pass(passes_)) enter(move_step::block_scheduling);
}

void move_coordinator::source_responded(bool is_hidden) {
  invariant(step_ == move_step::hide_source, "the step of a move hides a volume");
  // Only the node knows that the containers have stopped, because a pod can be deleted by force.
  if (is_hidden) known_[position_].source.state = volume_copy::visibility::hidden;
  if (is_hidden || mutations::active(mutations::bug::early_volume_move)) return advance_volume(move_step::copy_final);
  awaited_ = "the source node to unmount the volume";
}

void move_coordinator::released(bool both_responded) {
  invariant(step_ == move_step::release_nodes, "the step of a move releases the nodes");
  // A rollback cannot finish while a node is unreachable, and the user should learn of the failure now.
  enter(has_moved_ || both_responded ? move_step::await_cleanup : move_step::done);
}

void move_coordinator::failed(std::string_view reason) {
  invariant(step_ != move_step::done, "a finished move does not fail");
  if (step_ > move_step::prepare && step_ <= move_step::commit) {
    failure_ = reason;
    return enter(move_step::roll_back);
  }
  const bool is_recorded = step_ != move_step::prepare;
  enter(move_step::done);
  outcome_ = failure(is_recorded ? fmt::format("{}{}{}. The cluster ends the move by itself; see the PVC's events",
                                               failure_, failure_.empty() ? "" : "; ", reason)
                                 : std::string(reason));
}

void move_coordinator::canceled() {
  if (step_ <= move_step::commit) failed("the move was canceled");
}

void move_coordinator::advance_volume(move_step next) {
  if (position_ + 1 == known_.size()) return enter(next);
  ++position_;
  awaited_.clear();
  assert_step_is_safe();
}

void move_coordinator::enter(move_step next) {
  invariant(next > step_, "a move never returns to an earlier step");
  step_ = next;
  position_ = 0;
  awaited_.clear();
  if (next == move_step::block_scheduling) record_.phase = volumes::volume_move::stage::stopping;
  if (next == move_step::roll_back) record_.phase = volumes::volume_move::stage::activating;
  if (next == move_step::done && !has_moved_)
    outcome_ = failure(fmt::format("{}. The data stays on node {}", failure_, record_.from));
  assert_step_is_safe();
}

void move_coordinator::assert_step_is_safe() const {
  auto result = known_;
  if (step_ == move_step::hide_source) result[position_].source.state = volume_copy::visibility::hidden;
  // The other volumes follow the commit of the first without further checks.
  if (step_ == move_step::commit)
    for (auto& each : result)
      each.is_on_target = each.is_decided = true;
  if (const auto violated = violated_invariant(result)) invariant_failed(*violated);
}

} // namespace troupe::policies::cluster

#include "actors/store/member/proposals.hpp"
#include "actors/store/interface/error.hpp"

namespace troupe::actors::store {

caf::error window_not_closed() {
  return make_error(errc::did_not_happen, "the store is saving Lease renewals; retry in a moment");
}

tl::expected<raft::entry_id, caf::error> proposal_queue::propose(std::string encoded, bool closes_window) {
  if (member_.stopped()) return tl::unexpected(store_stopped());
  // This includes entries that the followers have committed while this member's disk lags.
  const auto queued_bytes = member_.fsm().entries_log().memory_bytes();
  if (pending_.size() >= config_.waiting_max || !fits_in_queue(config_, queued_bytes, encoded.size()))
    return tl::unexpected(make_error(errc::overloaded, "too many pending writes"));
  if (exceeds_bound(member_.kv().current() + std::ssize(pending_) + 1))
    return tl::unexpected(make_error(errc::overloaded, "the shard is waiting to reserve more revisions"));
  if (closes_window && !close_window_()) return tl::unexpected(window_not_closed());
  auto id = member_.fsm().propose(std::make_shared<const std::string>(std::move(encoded)));
  if (!id) return tl::unexpected(to_error(id.error()));
  rhythm_.proposed(member_.now());
  member_.wake();
  return *id;
}

bool proposal_queue::propose_internal(const mvcc::command& command) {
  // A compaction uses no revision and changes no key.
  const auto id = propose(encode(command), !std::holds_alternative<mvcc::compact_request>(command));
  if (id) track(*id, std::nullopt);
  return id.has_value();
}

std::optional<asker> proposal_queue::settle(raft::entry_id applied, response_list& responses) {
  while (!pending_.empty()) {
    const auto id = pending_.front().id;
    // Terms only grow along a log, so an entry of an older term can never follow one of a newer term.
    const bool superseded = id.index >= applied.index && id.term < applied.term;
    const bool covered_by_snapshot = id.index < applied.index;
    if (id != applied && !superseded && !covered_by_snapshot) break;
    auto caller = std::move(pending_.front().caller);
    pending_.pop_front();
    if (id == applied) return caller;
    auto error = to_error(raft::error{superseded ? raft::errc::superseded : raft::errc::leadership_lost, {}});
    if (caller) responses.emplace_back(std::move(*caller), caf::make_message(std::move(error)));
  }
  return std::nullopt;
}

bool proposal_queue::overdue() const {
  constexpr std::chrono::seconds timeout{1};
  return !member_.is_leader() && !pending_.empty() && leadership_lost_at_ + timeout <= member_.now();
}

void proposal_queue::abandon() { fail_all(to_error(raft::error{raft::errc::leadership_lost, member_.fsm().leader()})); }

void proposal_queue::fail_all(const caf::error& error) {
  for (const auto& each : pending_)
    if (each.caller) each.caller->deliver(error);
  pending_.clear();
}

} // namespace troupe::actors::store

#include "actors/store/member/forwarding.hpp"
#include "actors/store/interface/error.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include <fmt/format.h>

namespace troupe::actors::store {

namespace {

/// Whether the error proves that the write was not applied and never will be.
bool safe_to_retry(const caf::error& error) {
  const auto code = code_of(error);
  return code == errc::not_leader || code == errc::did_not_happen || error == caf::sec::request_receiver_down;
}

} // namespace

void forwarder::forward(asker caller, shared<mvcc::txn_request> txn, shared<command_request> command) {
  const auto bytes = txn ? mvcc::estimated_bytes(*txn) : 0;
  if (!fits_in_queue(config_, queued_bytes_, bytes))
    return caller.deliver(make_error(errc::overloaded, "too much data is waiting for the leader"));
  queued_bytes_ += bytes;
  route({std::move(caller), std::move(txn), std::move(command), member_.now() + config_.patience,
         reservation(&queued_bytes_, release_bytes{bytes})});
}

void forwarder::route(write pending) {
  if (held_.size() + in_flight_.size() >= config_.waiting_max)
    return pending.caller.deliver(make_error(errc::overloaded, "too many writes are waiting for a leader"));
  const auto leader = member_.fsm().leader();
  const auto peer = leader ? peers_.find(leader->value) : peers_.end();
  const bool local = membership_.accepts_writes(); // This member may have been elected while the write was held.
  if (!local && (peer == peers_.end() || peer->first == suspected_leader_)) return held_.push_back(std::move(pending));
  pending.sent_to = local ? config_.self : peer->first;
  pending.orphaned_at.reset();
  const auto target = local ? member_actor(member_.self()) : peer->second;
  if (auto txn = pending.txn) send<shared<mvcc::txn_response>>(target, txn, std::move(pending));
  else if (auto command = pending.command) send<shared<command_response>>(target, command, std::move(pending));
}

template <class Response, class Request>
void forwarder::send(const member_actor& leader, const Request& request, write pending) {
  const tracing::scope span(tracing::rejoin, pending.caller.cause(), "wait for leader");
  const auto ticket = member_.next_ticket();
  in_flight_.emplace(ticket, std::move(pending));
  auto response = member_.self()->request(leader, caf::timespan{config_.read_timeout}, forward_atom::value, request);
  response.then(
      [this, ticket](const Response& result) {
        if (auto found = in_flight_.extract(ticket)) found.mapped().caller.deliver(result);
      },
      [this, ticket](caf::error& error) { send_failed(ticket, std::move(error)); });
}

void forwarder::send_failed(std::uint64_t ticket, caf::error error) {
  auto found = in_flight_.extract(ticket);
  if (found.empty()) return;
  auto& pending = found.mapped();
  if (safe_to_retry(error) && member_.now() < pending.deadline) return held_.push_back(std::move(pending));
  if (error.category() == caf::atom("system"))
    error = make_error(errc::may_have_happened, "the leader did not respond");
  pending.caller.deliver(std::move(error));
}

void forwarder::retry_held() {
  if (held_.empty()) return;
  for (auto& pending : std::exchange(held_, {})) route(std::move(pending));
}

void forwarder::peer_lost(std::uint64_t id) {
  std::erase_if(in_flight_, [id](const auto& entry) {
    if (entry.second.sent_to != id) return false;
    entry.second.caller.deliver(make_error(errc::may_have_happened, "lost the connection to the leader"));
    return true;
  });
}

void forwarder::leader_changed(std::uint64_t leader) {
  for (auto& [ticket, pending] : in_flight_) {
    if (pending.sent_to == leader) pending.orphaned_at.reset();
    else if (!pending.orphaned_at) pending.orphaned_at = member_.now();
  }
  expire_orphans();
}

/// The previous leader may still respond, as it does after a transfer. It gets no grace period if it was silent.
void forwarder::expire_orphans() {
  std::erase_if(in_flight_, [this](const auto& entry) {
    constexpr std::chrono::milliseconds grace_period{250};
    const write& pending = entry.second;
    if (!pending.orphaned_at) return false;
    if (pending.sent_to != suspected_leader_ && member_.now() < *pending.orphaned_at + grace_period) return false;
    pending.caller.deliver(make_error(errc::may_have_happened, "the leader changed before it responded"));
    return true;
  });
}

void forwarder::check_leader() {
  constexpr std::uint32_t missed_heartbeats = 4;
  if (const auto leader = member_.fsm().leader()) {
    const bool silent = member_.fsm().leader_silence() >= std::uint64_t{missed_heartbeats} * config_.heartbeat_ticks;
    suspected_leader_ = silent ? leader->value : 0;
  }
  expire_orphans();
}

void forwarder::expire_held() {
  while (!held_.empty() && held_.front().deadline <= member_.now()) {
    held_.front().caller.deliver(
        make_error(errc::unavailable, policies::cluster::shard_problem(config_.shard, "has no leader")));
    held_.pop_front();
  }
  retry_held();
}

void forwarder::stop() {
  for (const auto& pending : std::exchange(held_, {})) pending.caller.deliver(store_stopped(errc::unavailable));
  for (const auto& [ticket, pending] : std::exchange(in_flight_, {}))
    pending.caller.deliver(store_stopped(errc::may_have_happened));
}

} // namespace troupe::actors::store

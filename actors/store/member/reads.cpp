#include "actors/store/member/reads.hpp"
#include "actors/store/interface/error.hpp"

namespace troupe::actors::store {

namespace {

/// The caller continues after the page's last key.
mvcc::range_request remote_page(mvcc::range_request request, const store_config& config) {
  request.bytes_max = config.remote_page_bytes;
  return request;
}

} // namespace

caf::result<mvcc::revision> read_queue::read_revision() {
  if (member_.stopped()) return store_stopped();
  if (queued_.size() >= config_.waiting_max) return make_error(errc::overloaded, "too many pending reads");
  auto promise = member_.self()->make_promise<mvcc::revision>();
  queued_.push_back({promise, {}, member_.now()});
  member_.wake();
  return promise;
}

void read_queue::read_range(const shared<mvcc::range_request>& request, asker caller, bool is_remote) {
  if (!request) return caller.deliver(make_error(errc::invalid_argument, "the request is empty"));
  if (member_.stopped()) return caller.deliver(store_stopped());
  if (auto ok = check(*request); !ok) return caller.deliver(to_error(ok.error()));
  // A past revision never changes, so any member that has it can respond.
  const bool historical = request->at > 0 && request->at <= member_.revision();
  read pending{std::move(caller), request, member_.now(), is_remote && request->limit > 0};
  if (historical || !request->linearizable) return respond(pending);
  if (queued_.size() >= config_.waiting_max)
    return pending.caller.deliver(make_error(errc::overloaded, "too many pending reads"));
  queued_.push_back(std::move(pending));
  member_.wake();
}

void read_queue::request_index() {
  if (queued_.empty()) return;
  const auto id = ++last_id_;
  auto reads = std::exchange(queued_, {});
  // Only a sole voter may use a lease. Leases count ticks, so a paused process may not know that it was replaced.
  const auto& members = member_.fsm().members();
  const auto mode = members.voters.size() == 1 && !members.joint() ? raft::read_mode::lease : raft::read_mode::quorum;
  if (auto ok = member_.fsm().read(id, mode); !ok) {
    const auto error = to_error(ok.error());
    for (auto& pending : reads) retry_or_fail(pending, error);
    return;
  }
  for (const auto& pending : reads)
    tracer_.read_requested(id, pending.caller.cause());
  requested_.emplace(id, index_request{std::move(reads), member_.now()});
}

void read_queue::serve(const std::vector<raft::read_result>& results, bool is_stale) {
  for (const auto& result : results) {
    auto request = requested_.extract(result.id);
    if (request.empty()) continue;
    for (auto& pending : request.mapped().reads) {
      pending.caller.set_cause(tracer_.read_confirmed(result.id, pending.caller.cause()));
      if (result.index) pending.wait = delay_of(*result.index);
      if (result.index) unapplied_.emplace(*result.index, std::move(pending));
      else retry_or_fail(pending, make_error(errc::unavailable, "no leader confirmed the read"));
    }
  }
  if (is_stale) return;
  while (!member_.stopped() && !unapplied_.empty() && unapplied_.begin()->first.value <= member_.kv().applied_index())
    respond(unapplied_.extract(unapplied_.begin()).mapped());
}

tracing::category read_queue::delay_of(raft::log_index index) const {
  if (index.value <= member_.kv().applied_index()) return tracing::category::queue;
  const auto& log = member_.fsm().entries_log();
  return log.stable_index() < index && index <= log.last_index() ? tracing::category::disk : tracing::category::network;
}

void read_queue::respond(const read& pending) {
  const tracing::scope span(pending.caller.cause(), "read", pending.wait);
  tracer_.describe();
  if (!pending.request) return pending.caller.deliver(member_.revision());
  if (pending.is_remote_page) return ranges_.read(remote_page(*pending.request, config_), pending.caller);
  ranges_.read(*pending.request, pending.caller);
}

/// A read is safe to repeat, so it waits for the next leader as long as a write would.
void read_queue::retry_or_fail(read& pending, const caf::error& error) {
  if (pending.since + config_.patience > member_.now()) queued_.push_back(std::move(pending));
  else pending.caller.deliver(error);
}

void read_queue::retry(std::chrono::nanoseconds age) {
  while (!requested_.empty() && requested_.begin()->second.since + age <= member_.now()) {
    for (auto& pending : requested_.begin()->second.reads) queued_.push_back(std::move(pending));
    requested_.erase(requested_.begin());
  }
}

void read_queue::expire() {
  retry(config_.election_ticks / 2 * config_.tick);
  std::erase_if(queued_, [this](const read& pending) {
    if (pending.since + config_.read_timeout > member_.now()) return false;
    pending.caller.deliver(make_error(errc::unavailable, "no leader confirmed the read in time"));
    return true;
  });
}

void read_queue::fail_unapplied() {
  for (const auto& [index, pending] : std::exchange(unapplied_, {}))
    pending.caller.deliver(make_error(errc::unavailable, "the disk of the store's member is unresponsive or full"));
}

void read_queue::stop() {
  const auto error = store_stopped(errc::unavailable);
  ranges_.fail_all(error);
  for (const auto& pending : std::exchange(queued_, {})) pending.caller.deliver(error);
  for (const auto& [id, request] : std::exchange(requested_, {}))
    for (const auto& pending : request.reads) pending.caller.deliver(error);
  for (const auto& [index, pending] : std::exchange(unapplied_, {})) pending.caller.deliver(error);
}

} // namespace troupe::actors::store

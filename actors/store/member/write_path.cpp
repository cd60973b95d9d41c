#include "actors/store/interface/causes.hpp"
#include "actors/store/interface/error.hpp"
#include "actors/store/interface/peer.hpp"
#include "actors/store/member/queries.hpp"
#include "actors/store/member/shard.hpp"
#include "policies/framework/invariant.hpp"
#include "storage/engine/disk_reserve.hpp"
#include "storage/mvcc/txn_scan.hpp"

// The path of a write, in order: `write` accepts and proposes it, `run` replicates and persists it, and `apply` changes
// the state and responds. The path is interrupted only where it waits for the disk or for other members.
namespace troupe::actors::store {

namespace {

/// Converts the result of a command to the response for its caller.
caf::message message_of(mvcc::reply& r) {
  if (auto* txn = std::get_if<mvcc::txn_response>(&r)) return make_envelope(share(std::move(*txn)));
  command_response out;
  if (auto* grant = std::get_if<mvcc::lease_grant_response>(&r)) {
    out.header_revision = grant->header_revision;
    out.lease = grant->id;
    out.ttl_seconds = out.granted_seconds = grant->ttl_seconds;
  } else {
    out.header_revision = std::get<mvcc::revision>(r);
  }
  return make_envelope(share(std::move(out)));
}

/// Whether the disk has room for every put of a transaction.
bool fits_on_disk(const mvcc::txn_request& txn, mvcc::state& state, storage::engine::disk_level level) {
  if (level == storage::engine::disk_level::ample) return true;
  for (auto* branch : {&txn.success, &txn.failure})
    for (auto& operation : *branch) {
      auto* nested = std::get_if<std::shared_ptr<const mvcc::txn_request>>(&operation);
      if (nested && *nested && !fits_on_disk(**nested, state, level)) return false;
      auto* put = std::get_if<mvcc::put_request>(&operation);
      if (!put || !put->value) continue;
      mvcc::range_request lookup;
      lookup.keys.key = put->key;
      auto old = state.range(lookup);
      const auto old_bytes = old && !old->kvs.empty() && old->kvs[0]->value ? old->kvs[0]->value->size() : 0;
      if (!storage::engine::admits_put(level, old_bytes, put->value->size())) return false;
    }
  return true;
}

caf::error lost_store_error(const std::string& cause) {
  return make_error(errc::storage_failed, "the only copy of the store is lost or damaged: " + cause +
                                              "; run 'troupe store snapshot save FILE' before you stop the node");
}

} // namespace

/// The forwarder also holds a leader's own writes until it can propose them.
bool shard::must_forward(origin from) {
  renewals_.update();
  return from == origin::client && (forwarder_.needed() || renewals_.is_recovering());
}

void shard::write(const shared<mvcc::txn_request>& request, asker caller, origin from) {
  if (!request) return caller.deliver(make_error(errc::invalid_argument, "the request is empty"));
  if (auto ok = check(*request, config_.operations_max); !ok) return caller.deliver(to_error(ok.error()));
  if (must_forward(from)) return forwarder_.forward(std::move(caller), request);
  if (!member_.stopped() && member_.is_leader()) {
    if (const auto& loss = disk_.loss(); !loss.empty()) return caller.deliver(lost_store_error(loss));
    if (!fits_on_disk(*request, member_.kv(), member_.files()->disk_level()))
      return caller.deliver(make_error(errc::storage_failed, "the disk of the store's leader is full; delete pods, "
                                                             "PVCs or files there to free space"));
    if (!fits_on_disk(*request, member_.kv(), disk_.level_of_followers()))
      return caller.deliver(make_error(errc::storage_failed, "the disk of a store member that the quorum needs is "
                                                             "full; run 'troupe doctor' to find it, and free space"));
    // Every member applies a transaction in one step, and none may reject an entry that another one applies.
    constexpr std::uint64_t scan_bytes_max = 64U << 20;
    const auto is_bounded = mvcc::scans_less_than(member_.kv(), *request, scan_bytes_max);
    if (!is_bounded) {
      caller.deliver(to_error(is_bounded.error()));
      return member_.fail("read", is_bounded.error().detail);
    }
    if (!*is_bounded)
      return caller.deliver(make_error(errc::invalid_argument, "the transaction reads more than 64 MiB of keys; "
                                                               "read them outside of a transaction"));
  }
  const auto verdict = renewals_.write(*request, caller);
  if (verdict == renewal_leader::verdict::handled) return;
  auto id = proposals_.propose(encode(*request)); // This schedules `run`.
  if (!id) return caller.deliver(std::move(id.error()));
  tracer_.proposed(*id);
  proposals_.track(*id, std::move(caller));
  if (verdict == renewal_leader::verdict::node_report) compactor_.compact(); // The entries share one sync.
  if (verdict != renewal_leader::verdict::other_write) renewals_.try_open();
}

/// One turn. An entry passes through it twice: to be sent and persisted, and to be applied once a quorum has it.
void shard::run() {
  const tracing::scope untraced(tracing::context(), ""); // Many requests share a turn.
  member_.begin_turn();
  if (member_.stopped()) return;
  reads_.request_index();
  for (;;) {
    while (!member_.stopped() && member_.fsm().has_batch()) {
      auto batch = member_.fsm().take();
      if (batch.role) role_changed(*batch.role);
      send(batch.messages); // Followers write the new entries while the leader does.
      if (batch.number) {
        if (batch.snapshot) snapshots_.install_after(batch.number);
        renewals_.add_crash_guard(batch.log);
        log_.append(batch);
      }
      if (!batch.committed.empty() && !apply(batch.committed)) return;
      reads_.serve(batch.reads, renewed_.is_stale());
    }
    if (member_.stopped() || !log_.can_write()) return;
    // Without an immediate result, the log writer's response leads to `log_written` and to the next turn.
    const auto done = write_log();
    if (!done || !log_written(*done)) return;
  }
}

std::optional<write_done> shard::write_log() {
  timer_.wake();
  disk_.write_started(log_.needs_sync());
  const tracing::scope span(tracer_.write_started(), "log write");
  tracing::set_work(tracing::category::disk);
  tracer_.describe();
  return log_.write(/*allow_inline=*/!snapshots_.installing());
}

/// Sends the votes and acknowledgements that waited for the sync. Returns false if Raft cannot continue yet.
bool shard::log_written(const write_done& done) {
  tracer_.write_finished();
  const tracing::scope untraced(tracing::context(), "");
  log_.write_finished();
  disk_.write_finished();
  if (!done.error.empty()) {
    member_.fail("write_log", done.error);
    return false;
  }
  while (const auto messages = log_.take_released(done.upto))
    send(*messages);
  if (snapshots_.install_due(done.upto) && !install_snapshot(done.upto)) return false;
  member_.fsm().persisted(done.upto);
  tracer_.persisted();
  return true;
}

/// Returns false if the shard has failed.
bool shard::apply(const raft::entries& committed) {
  const auto failed = [this](std::string_view operation, std::string_view reason) {
    member_.fail(operation, reason);
    return false;
  };
  auto& kv = member_.kv();
  std::vector<mvcc::event> events;
  auto published = member_.revision();
  const auto publish = [&] {
    if (std::exchange(published, member_.revision()) != member_.revision()) watches_.publish(events, published);
    events.clear();
  };
  response_list responses;
  for (const auto& entry : committed) {
    invariant(entry.index.value == kv.applied_index() + 1, "each log entry is applied once, in order");
    auto caller = proposals_.settle(entry.id(), responses);
    trimmer_.applied(entry);
    compactor_.applied(entry);
    if (entry.kind != raft::entry_kind::command) {
      kv.skip(entry.index.value, entry.term.value);
      if (caller) responses.emplace_back(std::move(*caller), make_envelope(share(member_.response())));
      continue;
    }
    const tracing::scope span(tracer_.cause_of(entry.id()), "apply");
    tracer_.describe();
    auto command = mvcc::decode_command(entry.view());
    if (!command) return failed("decode", command.error().detail);
    auto out = kv.apply(entry.index.value, entry.term.value, *command, watches_.wants_previous());
    auto& result = out.answer;
    if (!result && result.error().code == mvcc::errc::storage) return failed("apply", result.error().detail);
    invariant(out.events.empty() || (result && out.events.back().kv->mod_revision == kv.current()),
              "only a successful command changes keys, and it does so at the newest revision");
    if (renewed_.window() == 0) trimmer_.changed(out.events);
    renewed_.applied(entry.id(), *command, out.events);
    histories_.applied(out.events);
    if (tracing::is_active())
      for (const auto& each : out.events)
        tracing::note_cause(event_key(each));
    events.insert(events.end(), std::make_move_iterator(out.events.begin()), std::make_move_iterator(out.events.end()));
    leases_.applied(*command, result);
    if (std::holds_alternative<mvcc::placement_request>(*command)) {
      // A member that catches up can apply a type's departure and its return in one batch.
      publish();
      watches_.placement_changed(kv);
    }
    if (!caller) continue;
    caller->set_cause(tracing::current());
    responses.emplace_back(std::move(*caller),
                           result ? message_of(*result) : caf::make_message(to_error(result.error())));
  }
  if (auto ok = kv.commit_when_due(); !ok) return failed("apply", ok.error().text());
  member_.fsm().applied(committed.back().index);
  proposals_.committed();
  // Publish before responding, so that a subscriber has a write's events before the caller's next request.
  publish();
  for (auto& [caller, response] : responses)
    caller.deliver(std::move(response));
  const bool was_recovering = renewals_.is_recovering();
  renewals_.update();
  histories_.record();
  if (was_recovering && !renewals_.is_recovering()) forwarder_.retry_held();
  membership_.finish_transfers();
  schedule_catch_up();
  return true;
}

void shard::send(const std::vector<raft::envelope>& messages) {
  if (!transport_ || renewals_.has_crash_guard()) return;
  // An empty append only reports a commit. It can wait if the next entry will report that too.
  const auto may_wait = [this](const raft::envelope& message) {
    const auto* append = std::get_if<raft::append_request>(&message.body);
    return append && append->list.empty() && proposals_.expects_more();
  };
  for (const auto& message : messages) {
    const auto peer = peers_.find(message.to.value);
    if (peer != peers_.end()) tracer_.sending(peer->second.id(), message);
    if (std::holds_alternative<raft::install_snapshot>(message.body))
      snapshots_.send(message.to);
    else if (peer == peers_.end())
      self_->send(transport_, peer_atom::value, share(message));
    else if (!config_.channels || !config_.channels->carry(peer->second, message, may_wait(message)))
      self_->send(peer->second, peer_atom::value, share(message));
  }
}

bool shard::install_snapshot(raft::batch_number durable) {
  if (!snapshots_.install(durable)) return false;
  renewed_.load();
  watches_.replaced(member_.kv().current());
  watches_.placement_changed(member_.kv());
  trimmer_.mark_flushed();
  compactor_.state_replaced();
  return true;
}

/// Commands that change the state join the path of a write.
command_result shard::call(const shared<command_request>& request, origin from) {
  if (!request) return make_error(errc::invalid_argument, "the request is empty");
  const auto* body = &*request;
  // Every member handles these itself.
  if (std::holds_alternative<lease_list>(*body)) return leases_.list();
  if (std::holds_alternative<snapshot_request>(*body)) return trimmer_.trim_now();
  if (const auto* query = std::get_if<hash_query>(body)) return checksum_of(member_, *env_, *query);

  if (must_forward(from)) {
    auto promise = self_->make_promise<shared<command_response>>();
    forwarder_.forward(promise, {}, request);
    return promise;
  }
  if (const auto* keepalive = std::get_if<lease_keepalive>(body)) return leases_.keepalive(keepalive->id);
  if (const auto* query = std::get_if<lease_query>(body)) return leases_.query(*query);
  if (!renewals_.close()) return window_not_closed();
  if (const auto* transfer = std::get_if<leadership_transfer>(body))
    return membership_.transfer_leadership(*transfer, disk_.election_delay());
  if (const auto* change = std::get_if<member_change>(body)) return membership_.change(*change);
  if (!member_.stopped() && member_.is_leader())
    if (const auto& loss = disk_.loss(); !loss.empty()) return lost_store_error(loss);

  mvcc::command command;
  if (const auto* grant = std::get_if<mvcc::lease_grant_request>(body))
    command = *grant;
  else if (const auto* revoke = std::get_if<lease_revoke>(body))
    command = mvcc::lease_revoke_request{revoke->id};
  else if (const auto* compact = std::get_if<compact_request>(body))
    command = mvcc::compact_request{compact->at};
  else
    command = std::get<mvcc::placement_request>(*body);
  const auto* advance = std::get_if<mvcc::advance_request>(std::get_if<mvcc::placement_request>(body));
  if (advance && proposals_.exceeds_bound(advance->at_least))
    return make_error(errc::unavailable, "the shard is waiting to reserve more revisions");
  auto* forget = std::get_if<mvcc::forget_request>(std::get_if<mvcc::placement_request>(&command));
  if (forget && !member_.stopped()) {
    // The log entry has only a number of keys, so the leader converts the size limit before it proposes.
    const auto keys = member_.kv().keys_to_forget(*forget);
    if (!keys) return to_error(keys.error());
    forget->keys_max = *keys;
  }
  auto id = proposals_.propose(encode(command));
  if (!id) return std::move(id.error());
  auto promise = self_->make_promise<shared<command_response>>();
  tracer_.proposed(*id);
  proposals_.track(*id, asker(promise));
  return promise;
}

} // namespace troupe::actors::store

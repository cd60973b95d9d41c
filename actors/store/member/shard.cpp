#include "actors/store/member/shard.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/error.hpp"
#include "actors/store/interface/peer.hpp"
#include "actors/store/interface/problems.hpp"
#include "actors/store/interface/view.hpp"
#include "actors/store/member/backup_reader.hpp"
#include "actors/store/member/queries.hpp"
#include "policies/framework/health/problems/quorum_lost.hpp"
#include "policies/framework/tunable.hpp"
#include "policies/text/error.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::store {

namespace {

watch_table::callbacks watch_callbacks(shard_pointer self) {
  return {[self](const subscriber_actor& to, event_batch b) { self->send(to, event_atom::value, share(std::move(b))); },
          [self](const subscriber_actor& s) { self->monitor(s); },
          [self](const caf::actor_addr& s) { self->demonitor(s); },
          [self](const subscriber_actor& to, const std::vector<mvcc::event>& events) {
            return to.node() != self->node() && response_bytes(events) > remote_response_bytes_max;
          }};
}

error_or<std::unique_ptr<raft::fsm>> start_raft(const store_dependencies& with, const store_config& config) {
  auto& kv = *with.files->state;
  // The previous actor may have stopped in the middle of a turn.
  if (auto ok = kv.reload(); !ok) return tl::unexpected(ok.error().text());
  raft::fsm_config settings;
  settings.id = {config.self};
  settings.heartbeat_ticks = config.heartbeat_ticks;
  settings.election_ticks = config.election_ticks;
  settings.election_spread_ticks = config.election_spread_ticks;
  settings.max_entry_bytes = config.request_bytes_max;
  settings.log_cache_bytes = config.log_cache_bytes;
  settings.max_message_bytes = tunable("raft.message_bytes", settings.max_message_bytes, 256);
  settings.max_inflight_messages = tunable("raft.inflight_messages", settings.max_inflight_messages, 1);
  settings.max_inflight_bytes = tunable("raft.inflight_bytes", config.inflight_bytes, 1024);
  settings.max_uncommitted_bytes = tunable("raft.uncommitted_bytes", settings.max_uncommitted_bytes, 16'384);
  settings.max_apply_bytes = tunable("raft.apply_bytes", config.batch_bytes, 1024);
  settings.max_unapplied_bytes = tunable("raft.unapplied_bytes", settings.max_unapplied_bytes, 4096);
  settings.max_waiting_reads = tunable("raft.waiting_reads", settings.max_waiting_reads, 4);
  auto source = std::make_shared<random_source>(with.environment->random());
  auto random = [source](std::uint64_t bound) {
    return std::uniform_int_distribution<std::uint64_t>(0, bound - 1)(*source);
  };
  auto& log = *with.files->log;
  auto fsm = raft::fsm::start(settings, log, {log.hard(), {kv.applied_index()}}, std::move(random));
  if (!fsm) return failure("the raft log can't be used");
  return std::move(*fsm);
}

} // namespace

shard::shard(shard_pointer self, store_dependencies with, store_config config, std::unique_ptr<raft::fsm> fsm,
             std::uint64_t writer_id)
    : self_(self), env_(std::move(with.environment)), directory_(std::move(with.directory)),
      transport_(std::move(with.transport)), config_(std::move(config)),
      member_(self, std::move(with.files), std::move(fsm), [this](caf::error reason) { stop(std::move(reason)); }),
      log_(member_, config_, *env_, writer_id),
      watches_(watch_callbacks(self), {.watches_max = config_.watches_max,
                                       .lag_max = static_cast<mvcc::revision>(config_.subscriber_lag_max),
                                       .page_events_max = config_.page_events_max,
                                       .page_bytes_max = config_.batch_bytes}) {}

shard_actor::behavior_type shard::start() {
  if (transport_ && config_.patience.count() > 0) peer_finder_ = caf::actor_cast<caf::actor>(transport_);
  actors::notify(peer_finder_, open_atom::value, peer_listener_actor(self_));
  if (config_.channels) config_.channels->open(member_actor(self_));
  if (directory_)
    dependencies(self_, directory_).subscribe(roles::fitness_notices, [this](const auto&) { notices_.clear(); });
  renewed_.load();
  auto& fsm = member_.fsm();
  const auto& members = fsm.members();
  if (members.voters.size() == 1 && members.voters.front() == fsm.id() && !members.joint())
    if (auto ok = fsm.campaign(); !ok) spdlog::warn("store: cannot_campaign why=\"{}\"", sentence(ok.error().code));
  member_.wake();
  timer_.schedule(false);
  self_->set_down_handler([this](caf::down_msg& down) { watches_.drop(down.source); });
  self_->set_exit_handler([this](caf::exit_msg& exit) {
    // The log writer handles this last write before it stops. If that fails, the next leader recovers the window.
    if (renewed_.window() != 0 && renewals_.close()) run();
    // A restart would replay the log, but a backup of a stopped member cannot tell how much of it was committed.
    if (!member_.stopped())
      if (auto ok = member_.kv().commit(); !ok) spdlog::warn("store: not_committed why=\"{}\"", ok.error().text());
    stop(std::move(exit.reason));
  });
  return make_behavior();
}

void shard::tick() {
  if (member_.stopped()) return;
  find_voters();
  disk_.watch_voters(directory_);
  disk_.tick(timer_.last_interval());
  member_.tick();
  tracer_.expire();
  report_quorum();
  member_.begin_request();
  maintain();
  member_.wake();
  if (member_.end_request()) run();
  if (member_.stopped()) return;
  const bool alone = member_.is_leader() && raft::members(member_.fsm().members()).size() == 1;
  const bool is_idle = alone && trimmer_.idle() && !compactor_.scrubbing() && forwarder_.queued_bytes() == 0;
  const bool is_applied = member_.fsm().applied_index() == member_.fsm().entries_log().last_index();
  if (is_idle && is_applied && renewed_.window() != 0 && !leases_.expires_before(member_.now() + timer_.sleep_time()))
    timer_.sleep();
  else
    timer_.schedule(is_idle);
  if (alone && trimmer_.idle()) member_.fsm().empty_cache(); // Only followers need entries that are applied.
  memory_.update(member_, forwarder_.queued_bytes());
}

/// A follower must know the other voters in advance, or it would lose its first vote requests.
void shard::find_voters() {
  for (const auto voter : member_.fsm().members().voters)
    if (voter.value != config_.self && requested_peers_.insert(voter.value).second)
      actors::notify(peer_finder_, lookup_atom::value, voter.value);
}

void shard::report_quorum() {
  const auto ticks_max = std::chrono::seconds(10) / config_.tick;
  const auto& fsm = member_.fsm();
  // A learner never campaigns, so it keeps a silent leader. A member without entries is still joining.
  if ((fsm.leader() && fsm.leader_silence() < config_.election_ticks) || member_.kv().applied_index() == 0) {
    if (std::exchange(leaderless_ticks_, 0) >= ticks_max) health::reporter(*self_).clear_all(health::quorum_lost);
  } else if (++leaderless_ticks_ == ticks_max) {
    health::reporter(*self_).raise(quorum_problem(config_.shard));
  }
}

void shard::maintain() {
  if (auto ok = member_.kv().commit(); !ok) return member_.fail("commit", ok.error().text());
  renewals_.tick();
  histories_.record();
  if (renewed_.window() != 0) trimmer_.spare_disk();
  if (member_.is_leader()) {
    leases_.expire();
    if (renewed_.window() == 0)
      compactor_.compact();
    else
      compactor_.compact_while_idle(trimmer_.has_uncompacted_garbage());
  }
  if (!disk_.is_busy()) compactor_.scrub();
  if (member_.stopped()) return;
  if (!disk_.is_busy()) trimmer_.flush_and_trim(compactor_.scrubbing());
  reads_.expire();
  if (disk_.is_suspended()) reads_.fail_unapplied();
  forwarder_.check_leader();
  if (proposals_.overdue()) {
    proposals_.abandon();
    membership_.finish_transfers();
  }
  forwarder_.expire_held();
  if (const auto durable = snapshots_.postponed(); durable && install_snapshot(*durable)) {
    member_.fsm().persisted(*durable);
    member_.wake();
  }
  membership_.expire_transfers();
  trimmer_.expire_requests();
  catch_up();
}

void shard::role_changed(const raft::role_change& change) {
  const bool is_leader = change.role == raft::role_kind::leader;
  spdlog::info("store: role_changed member={} leading={} term={} leader={}", config_.self, is_leader, change.term.value,
               change.leader ? change.leader->value : 0);
  leases_.role_changed(is_leader);
  histories_.role_changed(is_leader);
  renewals_.update();
  if (is_leader) {
    forwarder_.leader_changed(config_.self);
  } else {
    proposals_.leadership_lost();
    if (config_.patience.count() == 0) proposals_.abandon();
    if (change.leader) forwarder_.leader_changed(change.leader->value);
    membership_.finish_transfers();
  }
  forwarder_.retry_held();
}

void shard::receive(const shared<raft::envelope>& message) {
  if (member_.stopped() || !message || message->to.value != config_.self || disk_.drops(message->body)) return;
  // Only `snapshot_transfer` may announce a snapshot to Raft, because this message would lack the state.
  if (std::holds_alternative<raft::install_snapshot>(message->body)) return;
  member_.begin_request();
  if (member_.step(message->from, message->body)) {
    tracer_.received(*message);
    member_.wake();
  }
  if (member_.end_request()) run();
}

/// `peer` is null if the member is no longer reachable.
void shard::peer_changed(std::uint64_t id, const member_actor& peer) {
  if (member_.stopped()) return;
  // In both cases, ReadIndex requests that were sent to this member are lost.
  const bool is_leader = member_.fsm().leader() == raft::server_id{id};
  if (peer) {
    peers_[id] = peer;
    snapshots_.peer_found(id, peer);
  } else {
    peers_.erase(id);
    member_.fsm().gone({id});
    forwarder_.peer_lost(id);
  }
  renewals_.peer_changed(id);
  if (is_leader) reads_.retry();
  member_.wake();
  if (peer) forwarder_.retry_held();
}

caf::result<mvcc::revision> shard::watch(const shared<watch_request>& request, const subscriber_actor& subscriber) {
  if (!request) return make_error(errc::invalid_argument, "the request is empty");
  if (member_.stopped()) return store_stopped();
  if (auto error = watches_.open(*request, subscriber, member_.kv(), member_.overlay())) return error;
  schedule_catch_up();
  return request->from > 0 ? request->from - 1 : member_.revision();
}

void shard::schedule_catch_up() {
  if (catch_up_scheduled_ || member_.stopped() || !watches_.behind()) return;
  catch_up_scheduled_ = true;
  const tracing::scope untraced(tracing::context(), "");
  self_->defer("catch_up_watches", [this] { catch_up(); });
}

void shard::catch_up() {
  catch_up_scheduled_ = false;
  if (member_.stopped()) return;
  if (auto ok = watches_.catch_up(member_.kv(), member_.overlay()); !ok)
    return member_.fail("read_history", ok.error().detail);
  schedule_catch_up();
}

void shard::stop(caf::error reason) {
  if (member_.stopped()) return;
  member_.set_stopped();
  member_.files()->looking->recalled = true;
  proposals_.fail_all(store_stopped(errc::may_have_happened));
  renewals_.fail_pending();
  forwarder_.stop();
  membership_.stop();
  trimmer_.stop();
  reads_.stop();
  watches_.close_all();
  snapshots_.stop();
  log_.stop();
  self_->quit(std::move(reason));
}

/// Runs a handler, and then the turn that it has scheduled unless other messages can share that turn.
template <class Handler> auto shard::with_turn(Handler handle) {
  member_.begin_request();
  auto result = handle();
  if (member_.end_request()) run();
  return result;
}

template <class Response, class Handler> caf::result<shared<Response>> shard::serve(Handler handle) {
  return with_turn([&] {
    const auto& sender = self_->current_sender(); // Making the promise moves it out of the message.
    const bool is_remote = sender && sender->node() != self_->node();
    auto promise = self_->make_promise<shared<Response>>();
    handle(asker(promise, is_remote));
    return promise;
  });
}

template <class Group, class Handler>
caf::result<group_answers> shard::serve_group(const Group& group, Handler handle) {
  if (group.requests.empty()) return group_answers{};
  return with_turn([&] {
    auto promise = self_->make_promise<group_answers>();
    auto responses = std::make_shared<answer_group>(promise, group.requests.size());
    for (std::size_t i = 0; i < group.requests.size(); ++i)
      handle(group.requests[i], asker(responses, i));
    return promise;
  });
}

shard_actor::behavior_type shard::make_behavior() {
  using txn = shared<mvcc::txn_request>;
  using range = shared<mvcc::range_request>;
  using command = shared<command_request>;
  return {
      [this](write_atom, const txn& request) {
        return serve<mvcc::txn_response>([&](asker caller) { write(request, std::move(caller), origin::client); });
      },
      [this](list_atom, const range& request) {
        return serve<mvcc::range_response>([&](asker caller) {
          const bool is_remote = caller.is_remote();
          reads_.read_range(request, std::move(caller), is_remote);
        });
      },
      [this](write_atom, const write_group& group) {
        return serve_group(group, [this](const txn& r, asker caller) { write(r, std::move(caller), origin::client); });
      },
      [this](list_atom, const read_group& group) {
        return serve_group(group, [this](const range& r, asker caller) { reads_.read_range(r, std::move(caller)); });
      },
      [this](read_atom) { return with_turn([this] { return reads_.read_revision(); }); },
      [this](watch_atom, const shared<watch_request>& r, const subscriber_actor& to) { return watch(r, to); },
      [this](cancel_atom, std::uint64_t id) { watches_.cancel(self_->current_sender(), id); },
      [this](credit_atom, std::uint64_t id, std::uint32_t batches) {
        watches_.credit(self_->current_sender(), id, batches, member_.revision());
        schedule_catch_up();
      },
      [this](call_atom, const command& request) { return call(request, origin::client); },
      [this](call_atom, std::uint64_t term, const command& request) -> command_result {
        if (member_.stopped() || !member_.is_leader() || member_.fsm().term().value != term)
          return member_.not_leader();
        return call(request, origin::peer);
      },
      [this](bound_atom, mvcc::revision highest) { proposals_.set_revision_bound(highest); },
      [this](status_atom) {
        auto result = status_of(member_);
        result.watches = watches_.size();
        result.waiting = proposals_.size();
        result.changing = membership_.changing();
        return result;
      },
      [this](state_atom) { return view_of(member_, snapshots_.installing()); },
      [this](load_atom) {
        const auto reader =
            spawn_blocking(*self_, *env_, backup_reader, viewable_actor(self_), self_->current_sender());
        return any_actor(reader).handle();
      },
      [this](peer_atom, const shared<raft::envelope>& message) { receive(message); },
      [this](forward_atom, const txn& request) {
        return serve<mvcc::txn_response>([&](asker caller) { write(request, std::move(caller), origin::peer); });
      },
      [this](forward_atom, const command& request) { return call(request, origin::peer); },
      [](can_renew_atom) { return true; },
      [this](renew_atom, const shared<lease_renewal>& renewal) { return renewal && renewed_.receive(*renewal, disk_); },
      [this](health::notice_atom, const health::notice_change& change, const std::string&) { notices_.apply(change); },
      [this](peer_atom, std::uint64_t id, const member_actor& peer) { peer_changed(id, peer); },
      [this](written_atom, const write_done& done) {
        // The next sync and the responses must not wait for the mailbox.
        if (!member_.stopped() && log_written(done)) run();
      },
      [this](trimmed_atom, const trim_done& done) { trimmer_.trimmed(done); },
      [this](snapshot_sent_atom, const snapshot_sent& done) { snapshots_.sent(done); },
      [this](snapshot_received_atom, const snapshot_received& done) { snapshots_.received(done); },
      [this](data_atom, const shared<snapshot_piece>& piece) {
        return snapshots_.receive(piece, disk_.is_suspended());
      },
      [this](run_atom) { run(); },
  };
}

store_state::store_state() = default;
store_state::~store_state() = default;

shard_actor::behavior_type store(shard_pointer self, store_dependencies with, store_config config) {
  const auto give_up = [self](std::string reason) {
    self->quit(make_error(errc::storage_failed, std::move(reason)));
    return shard_actor::behavior_type::make_empty_behavior();
  };
  if (with.files->log_failed()) return give_up("cannot write the Raft log: " + with.files->log_error());
  if (!with.files->state) return give_up("a snapshot could not be installed");
  if (auto damage = with.files->damage(); !damage.empty()) return give_up(std::move(damage));
  const auto writer_id = with.files->take_over();
  auto fsm = start_raft(with, config);
  if (!fsm) return give_up(fsm.error().message());
  self->state.core = std::make_unique<shard>(self, std::move(with), std::move(config), std::move(*fsm), writer_id);
  return self->state.core->start();
}

} // namespace troupe::actors::store

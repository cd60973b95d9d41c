#include "actors/store/member/shard.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/channels.hpp"
#include "actors/store/interface/error.hpp"
#include "actors/store/interface/quorum_problem.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::store {

namespace {

watch_table::callbacks watch_callbacks(shard_pointer self) {
  return {[self](const subscriber_actor& to, event_batch b) { self->send(to, event_atom::value, share(std::move(b))); },
          [self](const subscriber_actor& s) { self->monitor(s); },
          [self](const caf::actor_addr& s) { self->demonitor(s); }};
}

} // namespace

shard::shard(shard_pointer self, store_dependencies with, store_config config, std::unique_ptr<raft::fsm> fsm,
             std::uint64_t writer_id)
    : self_(self), env_(std::move(with.environment)), transport_(std::move(with.transport)), config_(std::move(config)),
      member_(self, std::move(with.files), std::move(fsm), [this](caf::error reason) { stop(std::move(reason)); }),
      log_(member_, config_, *env_, writer_id),
      watches_(watch_callbacks(self), {config_.watches_max, static_cast<mvcc::revision>(config_.subscriber_lag_max),
                                       config_.page_events_max}) {}

shard_actor::behavior_type shard::start() {
  if (transport_ && config_.patience.count() > 0)
    actors::notify(caf::actor_cast<caf::actor>(transport_), open_atom::value, peer_listener_actor(self_));
  if (config_.channels) config_.channels->open(member_actor(self_));
  auto& fsm = member_.fsm();
  const auto& members = fsm.members();
  if (members.voters.size() == 1 && members.voters.front() == fsm.id() && !members.joint())
    if (auto ok = fsm.campaign(); !ok) spdlog::warn("store: cannot_campaign why=\"{}\"", sentence(ok.error().code));
  member_.wake();
  timer_.schedule(false);
  self_->set_down_handler([this](caf::down_msg& down) { watches_.drop(down.source); });
  self_->set_exit_handler([this](caf::exit_msg& exit) {
    // A restart would replay the log, but a backup of a stopped member cannot tell how much of it was committed.
    if (!member_.stopped())
      if (auto ok = member_.kv().commit(); !ok) spdlog::warn("store: not_committed why=\"{}\"", ok.error().text());
    stop(std::move(exit.reason));
  });
  return make_behavior();
}

void shard::tick() {
  if (member_.stopped() || timer_.drop_duplicate()) return;
  member_.tick();
  report_quorum();
  maintain();
  member_.wake();
  const bool alone = member_.is_leader() && raft::members(member_.fsm().members()).size() == 1;
  timer_.schedule(alone && trimmer_.idle() && !compactor_.scrubbing());
}

void shard::report_quorum() {
  const auto ticks_max = std::chrono::seconds(10) / config_.tick;
  const auto& fsm = member_.fsm();
  // A learner never campaigns, so it keeps a silent leader. A member without entries is still joining.
  if ((fsm.leader() && fsm.leader_silence() < config_.election_ticks) || member_.kv().applied_index() == 0) {
    if (std::exchange(leaderless_ticks_, 0) >= ticks_max)
      health::reporter(*self_).clear_all(quorum_problem(config_.shard).reason);
  } else if (++leaderless_ticks_ == ticks_max) {
    health::reporter(*self_).raise(quorum_problem(config_.shard));
  }
}

void shard::maintain() {
  if (auto ok = member_.kv().commit(); !ok) return member_.fail("commit", ok.error().text());
  if (member_.is_leader()) {
    leases_.expire();
    compactor_.compact();
  }
  compactor_.scrub();
  if (member_.stopped()) return;
  trimmer_.flush_and_trim(compactor_.scrubbing());
  reads_.expire();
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
  if (is_leader) reads_.retry();
  member_.wake();
  if (peer) forwarder_.retry_held();
}

caf::result<mvcc::revision> shard::watch(const shared<watch_request>& request, const subscriber_actor& subscriber) {
  if (!request) return make_error(errc::invalid_argument, "the request is empty");
  if (member_.stopped()) return store_stopped();
  if (auto error = watches_.open(*request, subscriber, member_.kv())) return error;
  schedule_catch_up();
  return request->from > 0 ? request->from - 1 : member_.kv().current();
}

void shard::schedule_catch_up() {
  if (catch_up_scheduled_ || member_.stopped() || !watches_.behind()) return;
  catch_up_scheduled_ = true;
  self_->send(self_, retry_atom::value);
}

void shard::catch_up() {
  catch_up_scheduled_ = false;
  if (member_.stopped()) return;
  if (auto ok = watches_.catch_up(member_.kv()); !ok) return member_.fail("read_history", ok.error().detail);
  schedule_catch_up();
}

void shard::stop(caf::error reason) {
  if (member_.stopped()) return;
  member_.set_stopped();
  member_.files()->looking->recalled = true;
  proposals_.fail_all(store_stopped(errc::may_have_happened));
  forwarder_.stop();
  membership_.stop();
  trimmer_.stop();
  reads_.stop();
  watches_.close_all();
  snapshots_.stop();
  log_.stop();
  self_->quit(std::move(reason));
}

} // namespace troupe::actors::store

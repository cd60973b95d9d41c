#include "actors/store/interface/error.hpp"
#include "actors/store/member/shard.hpp"
#include "storage/engine/disk_reserve.hpp"
#include <caf/actor_clock.hpp>
#include <spdlog/spdlog.h>
#include <utility>

namespace troupe::actors::store {

namespace {
constexpr std::size_t revocations_max = 64; ///< expired leases per tick
constexpr std::size_t scrub_slice = 512;    ///< versions per tick, so that requests wait a few milliseconds at most
constexpr auto snapshot_limit = std::chrono::seconds(25);
constexpr std::uint64_t idle_flush_bytes = 256 << 10; ///< less is not worth a flush
constexpr int resting_ticks = 8;
} // namespace

std::chrono::nanoseconds shard::now() const { return self_->clock().now().time_since_epoch(); }

void shard::tick() {
  if (stopped_) return;
  if (woken_early_ && now() >= rests_until_) { // Two timers run since then; one of them ends here.
    woken_early_ = false;
    return;
  }
  fsm_->tick();
  maintain();
  wake();
  // A lone leader sends no heartbeats: while nothing is written, its ticks are most of what a cluster at rest costs.
  const bool alone = fsm_->role() == raft::role_kind::leader && raft::members(fsm_->members()).size() == 1;
  const bool idle = now() >= idle_since_ + config_.tick && !scrubbing_ && snapshots_.empty();
  const bool rests = alone && idle && !woken_early_;
  if (rests) rests_until_ = now() + config_.tick * resting_ticks;
  self_->delayed_send(self_, config_.tick * (rests ? resting_ticks : 1), tick_atom::value);
}

/// For who waits for the next tick.
void shard::end_rest() {
  if (now() >= rests_until_ || std::exchange(woken_early_, true)) return;
  self_->delayed_send(self_, config_.tick, tick_atom::value);
}

void shard::maintain() {
  if (auto ok = kv().commit(); !ok) return fail("commit", ok.error().text());
  if (fsm_->role() == raft::role_kind::leader) {
    expire_leases();
    compact_history();
  }
  if (kv().compacted() > 0) {
    auto more = kv().scrub(scrub_slice);
    if (!more) return fail("scrub", more.error().text());
    scrubbing_ = *more;
  }
  trim_log();
  expire_reads();
  expire_held();
  install_late();
  expire_handovers();
  expire_snapshots();
  catch_up();
}

void shard::expire_leases() {
  for (auto id : leases_.expired(now(), revocations_max)) {
    auto entry = propose(encode(mvcc::command(mvcc::lease_revoke_request{id})));
    if (entry) waiting_.push_back({*entry, {}});
    else leases_.retry(id, now() + config_.tick);
  }
}

/// The newest revision that is older than the window, or that leaves no more than the wanted number behind.
mvcc::revision shard::compaction_target() {
  auto at = now();
  auto current = kv().current();
  auto spacing = config_.history_window / 32;
  if (samples_.empty() || at >= samples_.back().at + spacing) samples_.push_back({at, current});
  mvcc::revision target = 0;
  while (!samples_.empty() && samples_.front().at + config_.history_window <= at) {
    target = samples_.front().newest;
    if (samples_.size() > 1 && samples_[1].at + config_.history_window > at) break;
    samples_.pop_front();
  }
  auto kept = static_cast<mvcc::revision>(config_.history_revisions_max);
  return std::max(target, current - kept);
}

void shard::compact_history() {
  auto target = compaction_target();
  if (target <= kv().compacted() || now() < compacted_at_ + config_.compact_interval) return;
  auto entry = propose(encode(mvcc::command(mvcc::compact_request{target})));
  if (!entry) return;
  waiting_.push_back({*entry, {}});
  compacted_at_ = now();
}

/// Entries go only when their effect is durable in the state without them.
void shard::trim_log() {
  auto applied = kv().applied_index();
  if (applied != seen_applied_) idle_since_ = now();
  seen_applied_ = applied;
  bool much = applied - flush_started_ >= config_.flush_entries || bytes_applied_ >= config_.flush_bytes;
  // What was removed frees its space only when the removals are on disk, too.
  bool scrubbed = !scrubbing_ && kv().compacted() != scrub_flushed_;
  bool idle = now() >= idle_since_ + config_.idle_flush, late = now() >= aged_at_ + config_.aging;
  if (late) {
    aged_at_ = now();
    kv().age();
    fsm_->empty_cache();
  }
  // Optional flushes lead to compactions, which could use up the disk reserve.
  const bool ample = storage::engine::current_disk_level() == storage::engine::disk_level::ample;
  if (much || (ample && (idle || late) && (bytes_applied_ >= idle_flush_bytes || scrubbed))) {
    if (auto ok = kv().start_flush(); !ok) return fail("flush", ok.error().text());
    flush_started_ = applied;
    bytes_applied_ = 0;
    if (!scrubbing_) scrub_flushed_ = kv().compacted();
  }
  auto durable = raft::log_index{kv().durable_index()};
  auto& log = *with_.files->log;
  if (!senders_.empty()) return; // The members that get the state need the log behind it.
  bool asked = !snapshots_.empty() && durable.value >= snapshots_.begin()->first && durable > log.snapshot().index;
  if (trimming_ || (!asked && durable < log.snapshot().index + config_.trim_entries)) return;
  auto upto = fsm_->describe(durable);
  if (!upto) return;
  auto members = raft::members(fsm_->members()).size();
  auto keep = members > 1 ? config_.keep_entries : 0;
  auto keep_from = durable.value > keep ? durable + 1 - keep : raft::log_index{1};
  trimming_ = true;
  self_->send(writer_, write_atom::value, trim_job{*upto, keep_from});
}

caf::result<shared<command_response>> shard::take_snapshot() {
  if (stopped_) return make_error(errc::storage_failed, "the store stopped");
  auto index = kv().applied_index();
  command_response done;
  done.header_revision = kv().current();
  if (with_.files->log->snapshot().index.value >= index) return share(std::move(done));
  if (auto ok = kv().start_flush(); !ok) {
    fail("flush", ok.error().text());
    return make_error(errc::storage_failed, ok.error().text());
  }
  flush_started_ = index;
  bytes_applied_ = 0;
  auto promise = self_->make_promise<shared<command_response>>();
  snapshots_.emplace(index, handover{promise, now() + snapshot_limit}); // The next ticks see when it is on disk.
  end_rest();
  return promise;
}

void shard::expire_snapshots() {
  if (snapshots_.empty()) return;
  // The state knows of the last entry and of some before whether they are durable: while others write, it takes another
  // flush, once a second.
  constexpr auto again = std::chrono::seconds(1);
  auto left = snapshots_.begin()->second.until - now();
  if (flush_started_ != kv().applied_index() && left.count() > 0 && left % again < config_.tick) {
    if (auto ok = kv().start_flush(); !ok) return fail("flush", ok.error().text());
    flush_started_ = kv().applied_index();
  }
  for (auto at = snapshots_.begin(); at != snapshots_.end();) {
    if (now() < at->second.until) {
      ++at;
      continue;
    }
    auto why = senders_.empty() ? "timed out waiting for the disk" : "another member is receiving a snapshot";
    at->second.promise.deliver(make_error(errc::unavailable, why));
    at = snapshots_.erase(at);
  }
}

void shard::trimmed(const trim_done& done) {
  trimming_ = false;
  if (stopped_) return;
  if (!done.error.empty()) return fail("trim_log", done.error);
  fsm_->compacted(done.upto);
  while (!snapshots_.empty() && snapshots_.begin()->first <= done.upto.index.value) {
    command_response out;
    out.header_revision = kv().current();
    snapshots_.begin()->second.promise.deliver(share(std::move(out)));
    snapshots_.erase(snapshots_.begin());
  }
  wake();
}

} // namespace troupe::actors::store

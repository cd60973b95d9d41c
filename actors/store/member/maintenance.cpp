#include "actors/store/member/maintenance.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/store/interface/error.hpp"
#include "policies/framework/capacity/disk_shares.hpp"
#include "policies/framework/tunable.hpp"
#include "storage/engine/disk_reserve.hpp"
#include <algorithm>

namespace troupe::actors::store {

void tick_timer::schedule(bool idle) {
  constexpr int slow_factor = 8;
  start(interval_ * (idle ? slow_factor : 1));
}

void tick_timer::sleep() { start(sleep_time()); }

void tick_timer::wake() {
  if (last_interval_ == sleep_time()) hurry();
}

void tick_timer::hurry() {
  if (last_interval_ > interval_) start(interval_);
}

void tick_timer::start(std::chrono::milliseconds delay) {
  const tracing::scope untraced(tracing::context(), "");
  last_interval_ = delay;
  const auto aligned = delay == sleep_time() ? tick_delay(member_.self()->clock(), delay) : caf::timespan(delay);
  member_.self()->after("raft_tick", aligned, [this, generation = ++generation_] {
    if (generation == generation_) tick_();
  });
}

void memory_reporter::update(const replica& member, std::size_t forwarded_bytes) {
  if (member.stopped() || member.now() < next_update_) return;
  next_update_ = member.now() + std::chrono::seconds(2);
  const auto used = member.kv().database().memory();
  write_buffers_.set(used.write_buffers);
  caches_.set(used.block_cache + member.kv().memory_bytes());
  indexes_.set(used.indexes);
  log_.set(member.fsm().entries_log().memory_bytes() + member.files()->log->memory_bytes() + forwarded_bytes);
}

/// The newest revision that is outside the history window, by age or by number.
mvcc::revision history_compactor::target() {
  const auto now = member_.now();
  const auto current = member_.kv().current();
  const auto spacing = config_.history_window / 32;
  if (samples_.empty() || now >= samples_.back().at + spacing) samples_.push_back({now, current});
  mvcc::revision expired = 0;
  while (!samples_.empty() && samples_.front().at + config_.history_window <= now) {
    expired = samples_.front().newest;
    if (samples_.size() > 1 && samples_[1].at + config_.history_window > now) break;
    samples_.pop_front();
  }
  return std::max(expired, current - static_cast<mvcc::revision>(config_.history_revisions_max));
}

void history_compactor::compact_while_idle(bool is_urgent) {
  constexpr std::chrono::seconds delay_max = std::chrono::minutes(15);
  compact_every(is_urgent ? 3 * config_.compact_interval : delay_max);
}

void history_compactor::applied(const raft::entry& entry) {
  while (!size_marks_.empty() && size_marks_.front() <= member_.kv().compacted())
    size_marks_.pop_front();
  for (bytes_since_mark_ += entry.bytes(); bytes_since_mark_ >= size_mark_bytes; bytes_since_mark_ -= size_mark_bytes)
    size_marks_.push_back(member_.kv().current());
}

mvcc::revision history_compactor::target_by_size() {
  const auto marks_max = policies::capacity::history_bytes_max(member_.files()->free_disk_bytes()) / size_mark_bytes;
  if (size_marks_.size() <= marks_max) return 0;
  return size_marks_[size_marks_.size() - (marks_max / 2)];
}

void history_compactor::compact_every(std::chrono::seconds interval) {
  const auto oversize = target_by_size();
  const auto revision = std::max(target(), oversize);
  // Large writes can fill a small disk within the usual interval.
  const auto delay = oversize > member_.kv().compacted() ? config_.tick : std::chrono::milliseconds(interval);
  if (revision <= member_.kv().compacted() || member_.now() < compacted_at_ + delay) return;
  if (proposals_.propose_internal(mvcc::compact_request{revision})) compacted_at_ = member_.now();
}

void history_compactor::scrub() {
  constexpr std::size_t versions_per_tick = 512; // This delays requests by a few milliseconds at most.
  if (member_.kv().compacted() <= 0) return;
  if (const auto more = member_.kv().scrub(tunable("store.scrub_versions", versions_per_tick))) scrubbing_ = *more;
  else member_.fail("scrub", more.error().text());
}

void log_trimmer::applied(const raft::entry& entry) {
  const auto flushes = member_.kv().database().automatic_flushes();
  if (std::exchange(automatic_flushes_, flushes) != flushes) mark_flushed();
  unflushed_bytes_ += entry.bytes();
  bytes_since_aging_ += entry.bytes();
  bytes_since_mark_ += entry.bytes();
  if (bytes_since_mark_ < config_.trim_bytes) return;
  bytes_since_mark_ = 0;
  size_marks_.push_back(entry.index);
}

void log_trimmer::changed(const std::vector<mvcc::event>& events) {
  constexpr std::uint64_t trickle_bytes = 32 << 10;
  for (const auto& each : events)
    if (each.type == mvcc::event_type::removal || bytes_since_aging_ > trickle_bytes ||
        each.kv->key.starts_with("/registry/secrets/")) {
      garbage_at_ = member_.now();
      garbage_revision_ = each.kv->mod_revision + (each.type == mvcc::event_type::removal ? 1 : 0);
    }
}

void log_trimmer::mark_flushed() {
  flushed_at_ = member_.now();
  flushed_index_ = member_.kv().applied_index();
  unflushed_bytes_ = 0;
}

void log_trimmer::flush_and_trim(bool scrubbing) {
  auto& kv = member_.kv();
  const auto applied = kv.applied_index();
  if (std::exchange(index_at_last_tick_, applied) != applied) idle_since_ = member_.now();
  const bool required = applied - flushed_index_ >= config_.flush_entries || unflushed_bytes_ >= config_.flush_bytes;
  // Deleted versions free their space only when the deletions are on disk.
  constexpr std::chrono::hours garbage_age_max{12};
  const bool is_worthwhile =
      !spares_disk_ || flushed_compaction_ < garbage_revision_ || member_.now() >= flushed_at_ + garbage_age_max;
  // The journal has the unflushed entries, and each flush of a small database rewrites all of it.
  const std::uint64_t idle_flush_bytes = is_worthwhile ? 256 << 10 : 1 << 20;
  // The history of a burst expires in several compactions. One flush after the last of them is enough.
  const bool expects_more =
      spares_disk_ && has_uncompacted_garbage() &&
      std::chrono::abs(member_.now() - garbage_at_ - config_.history_window) < config_.history_window / 5;
  const bool scrubbed = !scrubbing && !expects_more && kv.compacted() != flushed_compaction_ && is_worthwhile;
  const bool quiet = member_.now() >= idle_since_ + config_.idle_flush;
  const bool aging = member_.now() >= aged_at_ + config_.aging;
  constexpr std::uint64_t light_load_bytes = 4 << 20;
  const bool has_light_load = quiet || (aging && bytes_since_aging_ < light_load_bytes);
  if (aging) {
    aged_at_ = member_.now();
    bytes_since_aging_ = 0;
    kv.age();
    member_.fsm().empty_cache();
  }
  // Optional flushes lead to compactions, which could use up the disk reserve.
  const bool ample = storage::engine::current_disk_level() == storage::engine::disk_level::ample;
  const bool useful = ample && (quiet || aging) && (unflushed_bytes_ >= idle_flush_bytes || scrubbed);
  // A failed flush stops the member. If its files are damaged or gone, its memory may have the only copy of the data.
  if ((required || (useful && member_.files()->damage().empty())) && !kv.database().lost_directory()) {
    if (has_light_load) kv.reclaim_eagerly();
    if (auto ok = kv.start_flush(); !ok) return member_.fail("flush", ok.error().text());
    mark_flushed();
    if (!scrubbing) flushed_compaction_ = kv.compacted();
  }
  age_entries();
  trim();
}

void log_trimmer::age_entries() {
  const auto now = member_.now();
  if (time_marks_.empty() || now >= time_marks_.back().first + config_.keep_time / 8)
    time_marks_.emplace_back(now, member_.kv().applied_index());
  for (; !time_marks_.empty() && time_marks_.front().first + config_.keep_time <= now; time_marks_.pop_front())
    expired_index_ = time_marks_.front().second;
}

void log_trimmer::trim() {
  const raft::log_index durable{member_.kv().durable_index()};
  if (snapshots_.sending() || trimming_) return; // The receiver of a snapshot needs the entries that follow it.
  const auto trimmed_index = member_.files()->log->snapshot().index;
  const bool requested = !requests_.empty() && durable.value >= requests_.begin()->first && durable > trimmed_index;
  const auto next_mark = std::ranges::upper_bound(size_marks_, trimmed_index);
  const bool is_large = next_mark != size_marks_.end() && *next_mark <= durable;
  if (!requested && !is_large && durable < trimmed_index + config_.trim_entries) return;
  const auto upto = member_.fsm().describe(durable);
  if (!upto || member_.kv().database().lost_directory()) return;
  const auto first = first_to_keep(durable);
  size_marks_.erase(size_marks_.begin(), std::ranges::lower_bound(size_marks_, first));
  trimming_ = true;
  log_.trim({*upto, first});
}

/// The larger the database, the more it costs to send a slow member a snapshot instead of the entries.
raft::log_index log_trimmer::first_to_keep(raft::log_index durable) const {
  if (raft::members(member_.fsm().members()).size() <= 1) return durable + 1;
  auto first = std::min(durable, raft::log_index{expired_index_}) + 1;
  // A snapshot over a slow link can take longer than `keep_time`, and its receiver needs all entries since its start.
  for (const auto& peer : member_.fsm().progress_of_members())
    if (peer.alive) first = std::min(first, peer.match + 1);
  const auto marks = std::max(config_.keep_bytes, member_.kv().size_bytes() / 4) / config_.trim_bytes + 1;
  if (size_marks_.size() < marks) return first;
  return std::clamp(size_marks_[size_marks_.size() - marks], first, durable + 1);
}

void log_trimmer::trimmed(const trim_done& done) {
  trimming_ = false;
  if (member_.stopped()) return;
  if (!done.error.empty()) return member_.fail("trim_log", done.error);
  member_.fsm().compacted(done.upto);
  for (; !requests_.empty() && requests_.begin()->first <= done.upto.index.value; requests_.erase(requests_.begin()))
    requests_.begin()->second.promise.deliver(share(member_.response()));
  member_.wake();
}

command_result log_trimmer::trim_now() {
  constexpr auto timeout = std::chrono::seconds(25);
  if (member_.stopped()) return store_stopped();
  const auto index = member_.kv().applied_index();
  if (member_.files()->log->snapshot().index.value >= index) return share(member_.response());
  if (member_.kv().database().lost_directory())
    return make_error(errc::unavailable, "the store's directory is missing; run 'troupe store snapshot save'");
  if (auto ok = member_.kv().start_flush(); !ok) {
    member_.fail("flush", ok.error().text());
    return make_error(errc::storage_failed, ok.error().text());
  }
  mark_flushed();
  auto promise = member_.self()->make_promise<shared<command_response>>();
  requests_.emplace(index, pending_command{promise, member_.now() + timeout});
  timer_.hurry(); // Only a tick notices that the flush has finished.
  return promise;
}

void log_trimmer::expire_requests() {
  if (requests_.empty()) return;
  // The state tracks durability only for its most recent entries. While writes continue, flush again every second.
  auto& kv = member_.kv();
  const auto left = requests_.begin()->second.deadline - member_.now();
  if (flushed_index_ != kv.applied_index() && left.count() > 0 && left % std::chrono::seconds(1) < config_.tick) {
    if (auto ok = kv.start_flush(); !ok) return member_.fail("flush", ok.error().text());
    flushed_index_ = kv.applied_index();
  }
  const auto* reason =
      snapshots_.sending() ? "another member is receiving a snapshot" : "timed out waiting for the disk";
  std::erase_if(requests_, [&](const auto& request) {
    if (member_.now() < request.second.deadline) return false;
    request.second.promise.deliver(make_error(errc::unavailable, reason));
    return true;
  });
}

void log_trimmer::stop() {
  for (const auto& [index, request] : std::exchange(requests_, {}))
    request.promise.deliver(store_stopped(errc::may_have_happened));
}

} // namespace troupe::actors::store

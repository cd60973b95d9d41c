#pragma once
#include "actors/framework/base/memory.hpp"
#include "actors/store/member/log_queue.hpp"
#include "actors/store/member/proposals.hpp"
#include "actors/store/member/snapshots.hpp"

namespace troupe::actors::store {

/// Schedules the shard's ticks. An idle member without peers ticks less often, because its ticks would be most of the
/// CPU time of an idle cluster.
class tick_timer {
public:
  tick_timer(replica& member, std::chrono::milliseconds interval, std::function<void()> tick)
      : member_(member), interval_(interval), tick_(std::move(tick)) {}

  void schedule(bool idle);
  /// Schedules a much later tick, for a member without any writes. Call `wake` when a write begins.
  void sleep();
  void wake();
  [[nodiscard]] std::chrono::milliseconds sleep_time() const { return interval_ * 100; }
  [[nodiscard]] std::chrono::milliseconds last_interval() const { return last_interval_; }
  /// Advances the next tick if it is further away than usual.
  void hurry();

private:
  void start(std::chrono::milliseconds delay);

  replica& member_;
  std::chrono::milliseconds interval_, last_interval_{0};
  std::function<void()> tick_;
  std::uint64_t generation_ = 0; ///< Only the latest timer ticks.
};

/// Reports a member's memory to the process's accounts.
class memory_reporter {
public:
  void update(const replica& member, std::size_t forwarded_bytes);

private:
  memory_account write_buffers_{"store_write_buffers"}, caches_{"store_caches"}, indexes_{"store_indexes"},
      log_{"store_log"};
  std::chrono::nanoseconds next_update_{0};
};

/// Removes old revisions from the key-value state.
class history_compactor {
public:
  history_compactor(replica& member, const store_config& config, proposal_queue& proposals)
      : member_(member), config_(config), proposals_(proposals) {}

  /// The leader proposes a compaction when one is due.
  void compact() { compact_every(config_.compact_interval); }
  /// An idle shard would sync only for this entry, so it prefers to wait for the next write.
  void compact_while_idle(bool is_urgent);
  /// Every member deletes some of the compacted versions in each tick.
  void scrub();
  [[nodiscard]] bool scrubbing() const { return scrubbing_; }
  /// Every member counts the bytes of its entries, because it may become the leader.
  void applied(const raft::entry& entry);
  void state_replaced() {
    samples_.clear();
    size_marks_.clear();
  }

private:
  static constexpr std::uint64_t size_mark_bytes = 1 << 20;
  struct sample {
    std::chrono::nanoseconds at;
    mvcc::revision newest;
  };
  [[nodiscard]] mvcc::revision target();
  /// Returns 0 while the history fits its share of the disk.
  [[nodiscard]] mvcc::revision target_by_size();
  void compact_every(std::chrono::seconds interval);

  replica& member_;
  const store_config& config_;
  proposal_queue& proposals_;
  std::deque<sample> samples_;            ///< They span the history window.
  std::deque<mvcc::revision> size_marks_; ///< The revision after each MiB of entries that is not yet compacted.
  std::uint64_t bytes_since_mark_ = 0;
  std::chrono::nanoseconds compacted_at_{0};
  bool scrubbing_ = false;
};

/// Flushes the key-value state, and trims the log entries whose effects are then durable without the log.
class log_trimmer {
public:
  log_trimmer(replica& member, const store_config& config, log_queue& log, const snapshot_transfer& snapshots,
              tick_timer& timer)
      : member_(member), config_(config), log_(log), snapshots_(snapshots), timer_(timer),
        flushed_index_(member.kv().applied_index()) {}

  void applied(const raft::entry& entry);
  void changed(const std::vector<mvcc::event>& events);
  /// From now on, compactions that free little space rarely cause a flush.
  void spare_disk() { spares_disk_ = true; }
  [[nodiscard]] bool has_uncompacted_garbage() const { return member_.kv().compacted() < garbage_revision_; }
  void flush_and_trim(bool scrubbing);
  void trimmed(const trim_done& done);
  /// Records that all applied entries are on disk, or on their way there.
  void mark_flushed();
  /// Whether no entry was applied during the last tick and no request waits.
  [[nodiscard]] bool idle() const { return member_.now() >= idle_since_ + config_.tick && requests_.empty(); }

  /// Handles a `snapshot_request`.
  command_result trim_now();
  void expire_requests();
  void stop();

private:
  void age_entries();
  void trim();
  [[nodiscard]] raft::log_index first_to_keep(raft::log_index durable) const;

  replica& member_;
  const store_config& config_;
  log_queue& log_;
  const snapshot_transfer& snapshots_;
  tick_timer& timer_;
  std::multimap<std::uint64_t, pending_command> requests_; ///< By the index that must be trimmed.
  std::uint64_t flushed_index_;                            ///< The applied index when the last flush started.
  std::uint64_t expired_index_ = flushed_index_; ///< Entries up to here are older than `keep_time` or this actor.
  std::deque<std::pair<std::chrono::nanoseconds, std::uint64_t>> time_marks_; ///< The applied index at those times
  std::uint64_t unflushed_bytes_ = 0;
  std::uint64_t automatic_flushes_ = 0;
  std::deque<raft::log_index> size_marks_; ///< The log has about `trim_bytes` between two of these.
  std::uint64_t bytes_since_mark_ = 0, bytes_since_aging_ = 0;
  std::uint64_t index_at_last_tick_ = 0;
  mvcc::revision flushed_compaction_ = 0; ///< The deletions of compactions up to this revision are on disk.
  std::chrono::nanoseconds idle_since_{0}, aged_at_{0};
  std::chrono::nanoseconds flushed_at_{0}, garbage_at_{0};
  /// The compaction that cleans up after the last deletion, change of a Secret, or write at a high rate. The history
  /// from before a restart may contain any of these.
  mvcc::revision garbage_revision_ = member_.kv().current();
  bool trimming_ = false, spares_disk_ = false;
};

} // namespace troupe::actors::store

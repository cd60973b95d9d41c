#pragma once
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace troupe::actors::store {

class channels;
class sync_board;

/// Bounds and timings of one shard.
struct store_config {
  /// Data directory; empty = in memory.
  std::string path;
  std::uint64_t self = 1; ///< id of this member; a new directory starts a group of which it is the only voter
  std::string node_name{}; ///< For health problems of the disk

  std::uint32_t shard = 0;           ///< its number, for those who count
  std::shared_ptr<sync_board> syncs; ///< of the process, where its syncs are counted; null: nowhere

  /// How to reach members in other processes sooner than by CAF's messages; null: by these alone.
  std::shared_ptr<store::channels> channels;

  /// A new directory belongs to no group yet: it waits until a leader takes it in, and founds none.
  bool join = false;

  /// Of a volatile shard: nothing outlives the process, and nothing waits for a disk; `path` is for what memory does
  /// not hold. So each start needs an id of its own for `self`.
  bool forgetful = false;
  /// A new group whose predecessor was lost: revisions go on above this one, which is also where its history begins,
  /// and writes below these prefixes are refused, because their types are elsewhere.
  std::int64_t begin_revision = 1;
  std::vector<std::string> closed_prefixes;
  /// No higher revision is handed out until the shard hears of a higher bound. 0: there is none.
  std::int64_t revision_bound = 0;

  // Elections. The leader says something each `heartbeat_ticks`; a silent one is missed after `election_ticks` and up
  // to `election_spread_ticks` more, one whose process has ended after one to four.
  std::chrono::milliseconds tick{50};
  std::uint32_t heartbeat_ticks = 2;
  std::uint32_t election_ticks = 20;
  std::uint32_t election_spread_ticks = 10;
  /// A follower passes writes on to the leader and holds them so long while there is none. 0: it refuses them.
  std::chrono::milliseconds patience{0};

  // What clients may ask.
  std::size_t waiting_max = 16384;           ///< proposals without an answer; above: `overloaded`
  std::size_t request_bytes_max = 8 << 20;
  std::size_t operations_max = 1024;         ///< per branch of a transaction
  std::size_t watches_max = 100'000;
  std::size_t subscriber_lag_max = 50'000;   ///< revisions that a subscriber may be behind before its watch is ended
  std::size_t page_events_max = 512;         ///< of a batch that catches up

  // History: kept so long, but not more than so much.
  std::chrono::seconds history_window{300};
  std::uint64_t history_revisions_max = 100'000;
  std::chrono::seconds compact_interval{10}; ///< between two compactions

  // Log: entries not yet durable in the key-value state are applied again at the next start.
  std::uint64_t flush_entries = 8192;
  std::uint64_t flush_bytes = 16 << 20;
  std::chrono::seconds idle_flush{10}; ///< without a write so long, what is left is flushed and its memory given back
  /// So often, caches forget what was not used since, and what little was written is flushed even while writes go on:
  /// the memory of a burst of work does not stay because nodes renew their leases.
  std::chrono::seconds aging{120};
  /// The only member of a group may write batches of up to so many entries by itself while nobody else waits for it: a
  /// lone client then does not pay for two changes of threads. It blocks a thread of the scheduler for the time of a
  /// sync, so only for processes whose scheduler has nothing else to do. 0: never.
  std::uint64_t write_here_entries = 0;
  std::uint64_t trim_entries = 1024; ///< the log is cut in steps of at least so many
  std::uint64_t trim_bytes = 16 << 20; ///< or of this size
  /// How long entries stay in the log for other members. The leader also keeps those that a responding member needs.
  std::chrono::milliseconds keep_time{std::chrono::minutes(5)};
  std::uint64_t keep_bytes = 64 << 20; ///< Limits those entries, unless a quarter of the database is more

  std::chrono::seconds read_timeout{5}; ///< a linearizable read that no leader confirmed fails

  // Memory.
  std::size_t write_buffer_bytes = 16 << 20;
  std::size_t cache_bytes = 8 << 20;
  std::size_t recent_bytes = 8 << 20;
  std::size_t recent_key_bytes = 0; ///< See `mvcc::state_config`.
  std::size_t log_cache_bytes = 1 << 20;
  bool shares_memory = false;            ///< Whether the first three limits are for all shards of the process together
  std::size_t queue_bytes = 64 << 20;    ///< Of writes that wait for the disk, a quorum or the leader
  std::size_t inflight_bytes = 16 << 20; ///< Sent to one follower and not yet acknowledged
  std::size_t batch_bytes = 4 << 20;     ///< Of the entries that are applied together, and of a batch of events
  std::size_t remote_page_bytes = 8 << 20;
};

/// Sizes the buffers for a node with that memory budget in bytes.
[[nodiscard]] store_config sized_for(store_config config, std::uint64_t budget);

/// Whether a write may join a queue. Small writes, such as Lease renewals and deletions, have a quarter to themselves.
[[nodiscard]] bool fits_in_queue(const store_config& config, std::size_t queued_bytes, std::size_t write_bytes);

} // namespace troupe::actors::store

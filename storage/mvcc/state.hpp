#pragma once
#include "storage/engine/engine.hpp"
#include "storage/engine/error.hpp"
#include "storage/mvcc/command.hpp"
#include "storage/mvcc/keys.hpp"
#include "storage/mvcc/recent.hpp"
#include "storage/mvcc/state_private.hpp"
#include <deque>
#include <functional>
#include <map>
#include <set>

namespace troupe::storage::mvcc {

inline constexpr std::string_view mark_key = "mark";

/// The one record of family meta: what the versions on disk stand for. Written with every commit.
struct mark {
  std::uint64_t index = 0, term = 0; ///< of the last log entry applied
  revision current = 1;
  revision compacted = 0;
  version_at scrubbed;               ///< versions before this place have been scrubbed
  bool placed = false; ///< there were placement requests: a program that does not know them must not open this
};
[[nodiscard]] std::string encode(const mark& m);
/// Errors: `damaged`, `newer_format`.
[[nodiscard]] engine::result<mark> decode_mark(std::string_view stored);

struct state_config {
  std::size_t operations_max = 128;          ///< per branch of a transaction
  std::size_t recent_bytes = 4 << 20;        ///< for newest versions kept in memory
  std::size_t recent_key_bytes = 0;          ///< The cache of keys and revisions grows with the data up to this size.
  std::size_t batch_bytes = 256 << 10;       ///< applied and not yet worth a write
};

/// The answer to a command: of a transaction, of a lease grant, or of anything else the revision.
using reply = std::variant<txn_response, lease_grant_response, revision>;
struct outcome {
  result<reply> answer;
  std::vector<event> events; ///< in the order of their sub-revisions; all of one revision
};

struct history_limits {
  std::size_t events_max = 512;
  std::size_t bytes_max = 8 << 20; ///< of values, so that a page fits into a frame of a link
  std::size_t scan_max = 8192; ///< index entries looked at, whether they match or not
};
struct history_page {
  std::vector<event> events;
  revision upto = 0; ///< everything up to and including this revision was looked at
};

/// Multi-version key-value state of one shard, as etcd defines it, on one engine. It changes only by commands in log
/// order. Not thread-safe.
///
/// `apply` collects changes in memory, `commit` writes them and the applied index in one batch without a sync: after a
/// crash the log is applied again from the applied index on. So the log may be dropped only up to `durable_index`.
/// Readers see everything applied, written or not.
class state {
public:
  /// Refuses records that do not decode.
  [[nodiscard]] static engine::result<std::unique_ptr<state>> open(std::shared_ptr<engine::engine> store,
                                                                   state_config config = {});
  /// The column families that the state needs, in order.
  [[nodiscard]] static std::vector<engine::family_options> families();

  /// Carries out the command of the next log entry. A refused command changes nothing but counts as applied. The error
  /// `storage` means that the state can't go on.
  [[nodiscard]] outcome apply(std::uint64_t index, std::uint64_t term, const command& c, bool want_previous = false);
  /// The entry at `index` holds nothing for the state.
  void skip(std::uint64_t index, std::uint64_t term);
  /// After an error the changes stay where they are, so that none is left out of what is written later.
  [[nodiscard]] engine::result<void> commit();
  /// Commits when there is enough: many small changes cost less in one write than in many.
  [[nodiscard]] engine::result<void> commit_when_due();
  /// Forgets what was applied and not committed, whole or half: for a driver that starts over on the same state.
  [[nodiscard]] engine::result<void> reload();

  [[nodiscard]] result<range_response> range(const range_request& r);
  /// Changes of a key range from revision `from` on.
  [[nodiscard]] result<history_page> history(const key_range& keys, revision from, bool prev_kv,
                                             const history_limits& limits = {});

  /// Removes versions that the compaction hid. One call handles up to `versions_max` changes, and stops early once it
  /// has read `bytes_max`. Returns false when none are left.
  [[nodiscard]] engine::result<bool> scrub(std::size_t versions_max, std::size_t bytes_max = 8 << 20);
  /// Returns how many keys of the request fit into `bytes_max` with all their versions, but at least 1.
  [[nodiscard]] result<std::uint32_t> keys_to_forget(const forget_request& r, std::size_t bytes_max = 8 << 20);
  /// Returns the bytes that the lease's revocation reads. It stops counting at `bytes_max`.
  [[nodiscard]] result<std::size_t> lease_bytes(lease_id id, std::size_t bytes_max) const;
  /// Starts to make the state durable, so that the log before can be dropped.
  [[nodiscard]] engine::result<void> start_flush();
  void reclaim_eagerly() { store_->reclaim_eagerly(); }
  /// Forgets what was read or written lately and not used since the last call.
  void age();

  [[nodiscard]] revision current() const noexcept { return mark_.current; }
  /// History before this revision is gone.
  [[nodiscard]] revision compacted() const noexcept { return mark_.compacted; }
  [[nodiscard]] std::uint64_t applied_index() const noexcept { return mark_.index; }
  [[nodiscard]] std::uint64_t applied_term() const noexcept { return mark_.term; }
  /// Everything applied up to here survives a crash without the log.
  [[nodiscard]] std::uint64_t durable_index();
  [[nodiscard]] std::uint64_t size_bytes() const { return store_->size_bytes() + changes_.bytes(); }
  [[nodiscard]] engine::result<std::shared_ptr<const engine::view>> snapshot();

  [[nodiscard]] const engine::engine& database() const noexcept { return *store_; }
  /// Estimates the memory that the state uses outside of its engine.
  [[nodiscard]] std::size_t memory_bytes() const noexcept;

  /// Unlike the other methods, this one may be called by any thread.
  [[nodiscard]] engine::result<std::vector<engine::live_file>> live_files() const { return store_->live_files(); }

  struct lease {
    std::int64_t ttl_seconds = 0;
    std::set<std::string, std::less<>> keys;
  };
  [[nodiscard]] const std::map<lease_id, lease>& leases() const noexcept { return leases_; }

  /// Prefixes whose keys nobody may change (placement.hpp).
  [[nodiscard]] const std::set<std::string, std::less<>>& fences() const noexcept { return fences_; }
  /// Revisions before this one are not known of all keys of the range: the compaction, or a floor above it.
  [[nodiscard]] revision readable_from(const key_range& keys) const;

private:
};

/// Refuses what no state would accept: empty or duplicate keys, too many operations, contradicting flags. Callers may
/// ask before they propose; `apply` asks again.
[[nodiscard]] result<void> check(const txn_request& txn, std::size_t operations_max);
[[nodiscard]] result<void> check(const range_request& r);

/// Checksum of all that can be read at revision `at` of a store compacted at `compacted`; equal at all members.
/// Walks everything: run it on a snapshot, away from the member's actor.
[[nodiscard]] engine::result<std::uint32_t> state_hash(const engine::view& store, revision at, revision compacted);

} // namespace troupe::storage::mvcc

#pragma once
#include "storage/engine/engine.hpp"
#include "storage/engine/error.hpp"
#include "storage/mvcc/command.hpp"
#include "storage/mvcc/keys.hpp"
#include "storage/mvcc/recent.hpp"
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

/// The part of a range that has been read.
struct range_progress {
  range_response response;
  std::size_t bytes = 0; ///< Of the keys and values in `response`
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
  /// Scans a bounded number of bytes, and returns true once `progress` has the result of `range`. All steps read the
  /// same revision. If the newest one was requested and is compacted in between, the read starts again.
  [[nodiscard]] result<bool> range_step(const range_request& r, range_progress& progress);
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
  /// A version that a walk came by. `ready` is set when it is not on disk yet.
  struct live {
    std::string_view prefix; ///< `version_prefix` of its key; empty with `ready`
    version_at at;
    version_record record;
    key_value_ptr ready;
  };
  using visitor = std::function<bool(const live&)>; ///< false stops the walk
  /// Which branch each transaction takes, in the order of a walk over the tree of transactions.
  using path = std::deque<bool>;
  struct txn_context {
    bool want_previous;
    std::uint32_t sub = 0;
    std::vector<event>& events;
    bool many = false; ///< keys change: more than `recent_` is for
  };

  state(std::shared_ptr<engine::engine> store, state_config config)
      : store_(std::move(store)), config_(config), recent_(config.recent_bytes) {}
  engine::result<void> load();
  engine::result<void> load_leases();

  /// The newest version with uncommitted changes; null if there is none. Without `with_value` its value may be missing.
  result<key_value_ptr> find_newest(const std::string& key, bool with_value) const;
  result<void> walk(const key_range& keys, revision at, const visitor& visit, bool is_bulk = false) const;
  result<void> walk_newest(const key_range& keys, const visitor& visit, bool is_bulk = false) const;
  /// Reads only committed versions. If it ends early, it sets `more` and `next_key` in `page`.
  result<void> walk_bounded(const range_request& r, revision at, const visitor& visit, range_response& page) const;
  /// Adds a key to a response, and returns whether the scan continues.
  bool add_to_range(const range_request& r, const live& v, range_response& out, std::size_t& page_bytes) const;
  /// Validates the request, and returns the revision to read.
  result<revision> prepare_range(const range_request& r);
  result<range_response> range_at(const range_request& r, revision at) const;
  static key_value_ptr materialize(const live& v, bool with_value);

  result<void> choose(const txn_request& txn, path& out) const;
  result<bool> holds(const compare& c) const;
  result<void> check_branch(const txn_request& txn, path& taken) const;
  result<txn_response> run(const txn_request& txn, path& taken, txn_context& in);
  result<put_response> run(const put_request& r, txn_context& in);
  result<delete_range_response> run(const delete_range_request& r, txn_context& in);
  result<void> remove(const std::string& key, const key_value_ptr& old, txn_context& in);
  void store_version(const key_value_ptr& kv, bool removal, txn_context& in);

  result<reply> apply(const txn_request& txn, txn_context& in);
  result<reply> apply(const lease_grant_request& r, std::uint64_t index);
  result<reply> apply(const lease_revoke_request& r, txn_context& in);
  result<reply> apply(const compact_request& r);

  result<reply> apply(const placement_request& r);
  result<reply> apply(const fence_request& r);
  result<reply> apply(const advance_request& r);
  result<reply> apply(const import_request& r);
  result<reply> apply(const floor_request& r);
  result<reply> apply(const forget_request& r);
  result<void> check_import(const import_request& r) const;
  void import_entry(const import_request::entry& e, lease_id here);
  lease_id lease_for(const key_range& below, lease_id wanted, std::int64_t seconds);
  result<void> forget_key(std::string_view prefix);
  void raise_floor(const std::string& prefix, revision at);
  [[nodiscard]] bool fenced(const key_range& keys) const;
  engine::result<void> load_placement();
  void attach(lease_id id, const std::string& key);
  void detach(lease_id id, const std::string& key);
  void write_mark(engine::batch& out) const;
  result<event> read_event(const std::string& key, version_at at, bool prev_kv) const;

  std::shared_ptr<engine::engine> store_;
  state_config config_;
  mvcc::mark mark_;
  std::map<lease_id, lease> leases_;
  std::size_t attached_keys_ = 0; ///< Of all leases
  std::set<std::string, std::less<>> fences_;
  std::map<std::string, revision, std::less<>> floors_; ///< by prefix, those above the compaction

  engine::batch changes_;                                    ///< applied, not yet written
  std::map<std::string, key_value_ptr, std::less<>> pending_; ///< newest versions in changes_; null = removed
  bool dirty_ = false;                                       ///< mark_ or changes_ differ from the engine
  mutable recent_versions recent_;

  // Where background work resumes. These only save reading deleted versions again, so they need not be stored.
  version_at pruned_;     ///< The changes before this one have no older versions left.
  std::string forgotten_; ///< The `forget_request`s for `forgetting_` have removed all versions below this key.
  std::string forgetting_;

  struct checkpoint {
    std::uint64_t sequence, index;
  };
  std::deque<checkpoint> checkpoints_; ///< of commits that may not be durable yet, oldest first
  std::uint64_t durable_ = 0;
};

/// Refuses what no state would accept: empty or duplicate keys, too many operations, contradicting flags. Callers may
/// ask before they propose; `apply` asks again.
[[nodiscard]] result<void> check(const txn_request& txn, std::size_t operations_max);
[[nodiscard]] result<void> check(const range_request& r);

/// Checksum of all that can be read at revision `at` of a store compacted at `compacted`; equal at all members.
/// Walks everything: run it on a snapshot, away from the member's actor.
[[nodiscard]] engine::result<std::uint32_t> state_hash(const engine::view& store, revision at, revision compacted);

} // namespace troupe::storage::mvcc

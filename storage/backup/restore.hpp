#pragma once
#include "storage/backup/reader.hpp"
#include "storage/engine/engine.hpp"
#include "storage/log/log.hpp"
#include <map>
#include <set>

namespace troupe::storage::backup {

struct restore_config {
  std::uint64_t member = 1; ///< the only voter of the group that begins with this state
  /// Added to the revision of the backup, at least 1: revisions that clients saw after the backup was taken must not
  /// come again with another meaning, so that it should exceed the writes since then.
  mvcc::revision revisions_ahead = 1;
  /// May change the value of a key; false leaves the key out. Null = all come as they are.
  std::function<bool(mvcc::key_value&)> edit;
  mvcc::revision revision_min = 0; ///< The group starts at this revision or later.
};

/// Fills an empty state and an empty log with entries of a backup, so that they are a group of one member that starts
/// there. Keys keep their revisions; all history up to the new revision is compacted, so that clients who want to go on
/// from one of before list again. Several shards may go into one: their keys differ, and leases get other ids where
/// they meet. Until `finish` has answered, both must be thrown away after an error or a crash.
class restorer {
public:
  /// Error: `not_empty`.
  [[nodiscard]] static result<restorer> begin(engine::engine& state, log::raft_log& log, restore_config config);
  /// In the order of the backup, beginning with a shard.
  [[nodiscard]] result<void> add(entry e);
  /// The newest revision of the group.
  [[nodiscard]] result<mvcc::revision> finish();

private:
  restorer(engine::engine& state, log::raft_log& log, restore_config config)
      : state_(&state), log_(&log), config_(std::move(config)) {}
  void add_lease(const lease& l);
  void add_key(mvcc::key_value& kv);
  [[nodiscard]] result<void> write();
  [[nodiscard]] result<void> found_group();

  engine::engine* state_;
  log::raft_log* log_;
  restore_config config_;
  engine::batch changes_;
  std::size_t waiting_ = 0;
  mvcc::revision newest_ = 1;                    ///< of the shards so far
  std::set<mvcc::lease_id> leases_;              ///< of the new group
  std::map<mvcc::lease_id, mvcc::lease_id> ids_; ///< of this shard's leases, to what they are called here
};

/// Puts all shards of a backup into one group.
[[nodiscard]] result<summary> restore(reader& from, engine::engine& state, log::raft_log& log,
                                      const restore_config& config);

} // namespace troupe::storage::backup

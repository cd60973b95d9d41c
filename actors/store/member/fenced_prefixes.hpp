#pragma once
#include "storage/mvcc/state.hpp"
#include <map>

namespace troupe::actors::store {

/// Limits the watches of a prefix that is moving between shards, because its later changes are not in this shard's log.
///
/// The limits follow from the fences and floors that every release stores, so they change no replicated state. They do
/// not apply to a wider range, whose subscriber follows the shard instead of one resource type.
class fenced_prefixes {
public:
  /// Call this whenever the fences of `kv` may have changed.
  void update(const storage::mvcc::state& kv);
  [[nodiscard]] bool empty() const noexcept { return fences_.empty(); }

  /// Returns the first revision from which a watch of `keys` may continue.
  [[nodiscard]] storage::mvcc::revision first_watchable(const storage::mvcc::key_range& keys,
                                                        const storage::mvcc::state& kv) const;
  /// Returns the revision to report to a watch of `keys` that has seen this shard up to `reached`.
  [[nodiscard]] storage::mvcc::revision reportable(const storage::mvcc::key_range& keys,
                                                   storage::mvcc::revision reached) const;

private:
  struct fence {
    storage::mvcc::key_range keys;
    storage::mvcc::revision closed_at = 0; ///< After a restart or a snapshot, the revision of that state
  };
  [[nodiscard]] const fence* enclosing(const storage::mvcc::key_range& keys) const;

  std::map<std::string, fence> fences_;
};

} // namespace troupe::actors::store

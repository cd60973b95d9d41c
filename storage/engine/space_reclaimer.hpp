#pragma once
#include <atomic>
#include <cstdint>
#include <future>
#include <rocksdb/db.h>

namespace troupe::storage::engine {

/// Rewrites a column family in the background once a third of it is deleted. RocksDB's own trigger looks at single
/// files, so under steady updates it would merge every flush into all of the data.
class space_reclaimer {
public:
  space_reclaimer(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) : db_(db), family_(family) {}
  /// Cancels a running compaction.
  ~space_reclaimer();
  space_reclaimer(const space_reclaimer&) = delete;
  space_reclaimer& operator=(const space_reclaimer&) = delete;

  void deleted(std::uint64_t bytes) noexcept { garbage_ += bytes; }
  /// For the next decision, a twentieth is enough. That is less than the etcd API's quota alarm needs to clear.
  void lower_threshold() noexcept { eager_ = true; }
  /// Starts a compaction if one is due. Returns the error of the previous one.
  [[nodiscard]] rocksdb::Status poll();

private:
  [[nodiscard]] rocksdb::Status compact_while_due();

  rocksdb::DB& db_;
  rocksdb::ColumnFamilyHandle* family_;
  std::atomic<std::uint64_t> garbage_{0}; ///< Uncompressed bytes that were deleted since the last compaction began
  bool estimated_ = false;                ///< Whether `garbage_` includes the deletions from before the start
  std::atomic<bool> eager_{false};
  std::future<rocksdb::Status> running_;
};

} // namespace troupe::storage::engine

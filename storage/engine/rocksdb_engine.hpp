#pragma once
#include "storage/engine/engine.hpp"
#include "storage/engine/space_reclaimer.hpp"
#include <atomic>
#include <mutex>
#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>
#if __has_include(<rocksdb/advanced_cache.h>)
#include <rocksdb/advanced_cache.h> // RocksDB 8 moved the definition of Cache here.
#endif

namespace troupe::storage::engine {

/// Maps what RocksDB says to our errors; never called with an OK status.
[[nodiscard]] failure from_status(const rocksdb::Status& s, std::string_view doing);

/// Use `open_rocksdb`, so that no RocksDB header is needed outside this directory.
class rocksdb_engine final : public engine {
public:
  static result<std::unique_ptr<engine>> open(const options& o);
  rocksdb_engine() = default;
  ~rocksdb_engine() override;

  result<std::optional<std::string>> find(family where, std::string_view key) const override;
  std::unique_ptr<cursor> scan(family where, const scan_options& options) const override;
  std::shared_ptr<const view> snapshot() const override;
  result<void> write(const batch& changes, durability wanted) override;
  result<void> flush(bool wait) override;
  void rest() override;
  void reclaim_eagerly() override {
    if (reclaimer_) reclaimer_->lower_threshold();
  }
  void empty_cache() override { cache_->EraseUnRefEntries(); }
  std::uint64_t sequence() const override;
  std::uint64_t flushed_sequence() const override;
  std::uint64_t size_bytes() const override;
  memory_usage memory() const override;
  std::size_t sharers() const override;
  std::uint64_t automatic_flushes() const override { return automatic_flushes_; }
  bool lost_directory() const override;
  result<void> verify() const override;
  result<std::vector<live_file>> live_files() const override;

  [[nodiscard]] std::unique_ptr<cursor> scan_at(family where, const scan_options& options,
                                                const rocksdb::Snapshot* at) const;

  /// For one search after another: to make an iterator takes longer than most searches.
  struct searcher {
    std::unique_ptr<rocksdb::Iterator> at;
    std::uint64_t seen = 0; ///< `sequence` before `at` was made or refreshed
  };
  /// Where one waits for the next search. It keeps the memory and the files from going that it has seen.
  class spare_searcher {
  public:
    ~spare_searcher() { keep(nullptr); }
    [[nodiscard]] std::unique_ptr<searcher> take() { return std::unique_ptr<searcher>(kept_.exchange(nullptr)); }
    void keep(std::unique_ptr<searcher> s) { delete kept_.exchange(s.release()); }

  private:
    std::atomic<searcher*> kept_{nullptr};
  };

private:
  void take_order(const batch& changes);
  [[nodiscard]] std::uint64_t property(const std::string& name) const;
  [[nodiscard]] result<void> flush_buffers(bool wait);
  [[nodiscard]] result<void> keep_within_share();

  /// Written by RocksDB's flush thread: the largest sequence that the family flushed last has on disk.
  class flush_listener;

  std::shared_ptr<rocksdb::Cache> cache_; ///< of blocks
  std::unique_ptr<rocksdb::DB> db_;
  std::vector<rocksdb::ColumnFamilyHandle*> handles_;
  mutable spare_searcher spare_; ///< for one prefix of `searched_`
  std::optional<family> searched_; ///< the first family whose keys have versions
  std::shared_ptr<flush_listener> listener_;
  rocksdb::WriteBatch scratch_;
  std::vector<std::uint32_t> order_; ///< of a batch, while it is written
  std::unique_ptr<space_reclaimer> reclaimer_; ///< Of `searched_`
  options options_;
  std::uint64_t buffered_bytes_ = 0; ///< Written since the last flush
  std::uint64_t automatic_flushes_ = 0;
  bool write_ahead_log_ = true;
  std::string forgotten_at_end_; ///< directory of a forgetful engine; else empty
  std::atomic<bool> failed_{false};
};

} // namespace troupe::storage::engine

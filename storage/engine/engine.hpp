#pragma once
#include "storage/engine/error.hpp"
#include "storage/engine/live_file.hpp"
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage::engine {

/// Index of a column family in `options::families`.
using family = std::uint8_t;

/// Changes that take effect together or not at all. Later changes win over earlier ones.
class batch {
public:
  enum class verb : std::uint8_t { put, remove, remove_range };
  struct change {
    verb what;
    family where;
    std::string_view key;
    std::string_view value; ///< of `remove_range` the end, exclusive
  };

  /// Stores `value` followed by `tail`, which saves the caller a copy of a large value.
  void put(family where, std::string_view key, std::string_view value, std::string_view tail = {}) {
    add(verb::put, where, key, value, tail);
  }
  /// From `value_bytes`, the size of the deleted value, the engine decides when to reclaim disk space.
  void remove(family where, std::string_view key, std::size_t value_bytes = 0) {
    add(verb::remove, where, key, {});
    if (value_bytes > 0) freed_bytes_ += key.size() + value_bytes;
  }
  /// [begin, end). Dear for later scans over the gap: for a few large ranges only.
  void remove_range(family where, std::string_view begin, std::string_view end) {
    add(verb::remove_range, where, begin, end);
  }

  void clear() noexcept;
  [[nodiscard]] bool empty() const noexcept { return changes_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return changes_.size(); }
  /// Keys and values together.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  [[nodiscard]] std::size_t freed_bytes() const noexcept { return freed_bytes_; }
  /// The views hold until `clear`.
  [[nodiscard]] change at(std::size_t i) const noexcept;

private:
  struct slot {
    verb what;
    family where;
    std::uint32_t key_size, value_size;
    const char* text; ///< the key and behind it the value
  };
  void add(verb what, family where, std::string_view key, std::string_view value, std::string_view tail = {});
  [[nodiscard]] char* place(std::size_t bytes);

  std::vector<slot> changes_;
  std::vector<std::unique_ptr<char[]>> blocks_; ///< the last one takes what comes next
  std::size_t last_ = 0, free_ = 0;             ///< its size, and what is left of it
  std::size_t bytes_ = 0, freed_bytes_ = 0;
};

/// Which keys a scan visits. Empty `upper` = no bound.
struct scan_options {
  std::string lower, upper; ///< [lower, upper)
  /// Only keys that equal `lower` but for the family's suffix are wanted: lets the engine skip files by their filter.
  bool one_prefix = false;
  /// Bulk reads turn this off, so that they do not evict the blocks that writes need.
  bool fill_cache = true;
  /// A move may end among deleted entries, instead of reading any number of them. See `cursor::paused_at`.
  bool may_pause = false;
};

/// Walks one family in byte order of the keys, as of the moment it was made. Short-lived: it pins memory and files.
class cursor {
public:
  virtual ~cursor() = default;
  /// To the first key >= `key`.
  virtual void seek(std::string_view key) = 0;
  /// To the last key.
  virtual void seek_last() = 0;
  virtual void next() = 0;
  [[nodiscard]] virtual bool valid() const = 0;
  /// These hold until the cursor moves.
  [[nodiscard]] virtual std::string_view key() const = 0;
  [[nodiscard]] virtual std::string_view value() const = 0;
  /// Why the cursor became invalid; nothing when it ran off the end.
  [[nodiscard]] virtual result<void> status() const = 0;
  /// If the cursor is invalid only because of `scan_options::may_pause`, a seek to this key continues the move.
  [[nodiscard]] virtual std::optional<std::string> paused_at() const { return std::nullopt; }
  /// A counter that each move increases by the bytes that it reads from files, including those of deleted entries.
  [[nodiscard]] virtual std::uint64_t file_bytes_read() const { return 0; }
};

/// A consistent state of all families.
class view {
public:
  virtual ~view() = default;
  /// Positioned before the first key: seek first.
  [[nodiscard]] virtual std::unique_ptr<cursor> scan(family where, const scan_options& options) const = 0;
};

enum class durability : std::uint8_t {
  sync,    ///< on disk when the write returns
  deferred ///< survives a crash only after the next flush (or, with a write-ahead log, a sync)
};

/// In bytes.
struct memory_usage {
  std::uint64_t write_buffers = 0, block_cache = 0, indexes = 0;
};

/// An ordered key-value store with families. One thread at a time writes and flushes; any thread may read.
/// After a failed write every further write fails with `closed`: what the disk holds is then unknown.
class engine {
public:
  virtual ~engine() = default;
  [[nodiscard]] virtual result<std::optional<std::string>> find(family where, std::string_view key) const = 0;
  [[nodiscard]] virtual std::unique_ptr<cursor> scan(family where, const scan_options& options) const = 0;
  [[nodiscard]] virtual std::shared_ptr<const view> snapshot() const = 0;
  [[nodiscard]] virtual result<void> write(const batch& changes, durability wanted) = 0;
  /// Starts to make everything written so far durable. With `wait`, returns when it is.
  /// Like `write`, it blocks while all write buffers are full.
  [[nodiscard]] virtual result<void> flush(bool wait) = 0;
  /// Nothing is asked for at the moment: lets go of what is only kept to answer sooner.
  virtual void rest() {}
  /// Lets go of what was read lately: a cache never gives back by itself what a burst of work has put there.
  virtual void empty_cache() {}
  /// Lets the next flush free the disk space of fewer deletions than usual. Call it when there are few writes.
  virtual void reclaim_eagerly() {}
  /// Counts the changes written; grows with every write.
  [[nodiscard]] virtual std::uint64_t sequence() const = 0;
  /// Everything up to this sequence survives a crash, without any write-ahead log.
  [[nodiscard]] virtual std::uint64_t flushed_sequence() const = 0;
  /// Bytes on disk and in memory, about.
  [[nodiscard]] virtual std::uint64_t size_bytes() const = 0;
  [[nodiscard]] virtual memory_usage memory() const { return {}; }
  /// The number of engines that share this one's memory limits, including itself.
  [[nodiscard]] virtual std::size_t sharers() const { return 1; }
  /// Counts the flushes that `write` has started because the write buffer was full.
  [[nodiscard]] virtual std::uint64_t automatic_flushes() const { return 0; }
  /// Whether the directory was deleted or moved. A flush would then fail, and close the engine.
  [[nodiscard]] virtual bool lost_directory() const { return false; }
  /// Reads everything and compares all checksums.
  [[nodiscard]] virtual result<void> verify() const = 0;
  /// Any thread may call this. A flush or compaction can delete the listed files at any time.
  [[nodiscard]] virtual result<std::vector<live_file>> live_files() const { return {}; }
};

struct family_options {
  std::string name;
  /// Length of the key's tail that tells versions of one thing apart; 0 = whole keys. See `scan_options::one_prefix`.
  std::size_t suffix_bytes = 0;
};

struct options {
  std::string path;                     ///< directory, made if missing
  std::vector<family_options> families; ///< in the order of their indices
  std::size_t write_buffer_bytes = 8 << 20;
  std::size_t cache_bytes = 8 << 20;
  /// False: deferred writes live in memory until they are flushed, all families at the same instant.
  bool write_ahead_log = true;
  /// Files are only a place for what does not fit into memory: what is found at open is removed, and so is all at the
  /// end. Nobody waits for a disk; everything counts as flushed at once.
  bool forgetful = false;
  bool compress = false;
  /// An existing database up to this size is read completely at open, so that any damage is found before it is used.
  std::uint64_t verify_bytes_max = 16 << 20;
  /// Divides the write buffer and the cache evenly among the process's engines with this option. The write buffer also
  /// starts small and grows with the data, up to its share.
  bool shares_memory = false;
};

/// Opens or creates. A directory that holds other families than asked for is `foreign`.
[[nodiscard]] result<std::unique_ptr<engine>> open_rocksdb(const options& o);
/// For tests and simulation: no disk, no threads. Every write is durable as far as `flushed_sequence` tells.
[[nodiscard]] std::unique_ptr<engine> open_memory(const options& o);

} // namespace troupe::storage::engine

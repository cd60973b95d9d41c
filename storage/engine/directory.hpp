#pragma once
#include "storage/engine/error.hpp"
#include "storage/engine/live_file.hpp"
#include "storage/files/replace.hpp"

namespace troupe::storage::engine {

/// Layout version of the whole data directory (docs/reference/formats/storage.md). A higher one on disk is refused; who
/// opens one of a lower layout brings it up to this one.
inline constexpr int directory_format = 2;

/// Sole ownership of a data directory, from `open` until the object goes.
///
/// A new directory is marked with a file CREATING until `complete` replaces it by FORMAT, so that a crash in between
/// is told from damage: nothing was promised to anybody yet, and the next open starts over.
class directory {
public:
  /// Opens, or creates if the path is missing or empty. Refuses: `foreign` (other files, no FORMAT), `damaged`
  /// (unreadable FORMAT), `newer_format`, `locked`.
  [[nodiscard]] static result<directory> open(const std::string& path);
  directory(directory&& other) noexcept;
  directory& operator=(directory&&) = delete;
  ~directory();

  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  /// Nothing has been stored here yet.
  [[nodiscard]] bool fresh() const noexcept { return fresh_; }
  /// The layout on disk; of a fresh directory the newest.
  [[nodiscard]] int format() const noexcept { return format_; }
  /// Declares the directory usable in the newest layout: all its parts exist now.
  [[nodiscard]] result<void> complete();
  [[nodiscard]] live_file format_file() const;
  /// Whether the path leads to another store than the one that was opened.
  [[nodiscard]] bool is_replaced() const;

private:
  directory(std::string path, int lock) : path_(std::move(path)), lock_(lock) {}

  std::string path_;
  int lock_ = -1; ///< descriptor that holds the lock
  bool fresh_ = false;
  int format_ = directory_format;
};

[[nodiscard]] result<void> to_result(const files::result& outcome);

/// Whether an entry stays in the directory when a repair creates a new store there.
[[nodiscard]] bool survives_repair(std::string_view name);

/// Makes new, changed and removed names of a directory durable.
[[nodiscard]] result<void> sync_directory(const std::string& path);

} // namespace troupe::storage::engine

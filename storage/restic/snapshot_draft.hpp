#pragma once
#include "storage/restic/file_contents.hpp"

namespace troupe::storage::restic {

/// The entries of a directory tree, as one depth-first pass has seen them in the order of their names. Recording them
/// is fast and local. The uploads follow in `upload`, when the application runs again.
class snapshot_draft {
public:
  explicit snapshot_draft(scratch_table pages) : pages_(std::move(pages)) {}

  /// The entries up to the matching `leave` are in a new directory.
  void enter();
  void leave(const node& directory);
  void add(const node& entry);
  /// Adds a file whose content `upload` reads from `clone`, which never changes.
  void add_clone(const node& file, file_source clone);
  [[nodiscard]] std::size_t clone_count() const { return clones_.size(); }

  struct summary {
    blob_id root{};
    std::int64_t file_bytes{};
  };
  /// Adds the trees and the staged chunks to the repository.
  summary upload(repository& destination, file_contents& contents, const std::function<void()>& on_progress);

private:
  enum class step : std::uint8_t { enter, leave, entry, clone };
  void record(step kind, const node& entry);
  void save_page();

  scratch_table pages_;
  std::string page_;
  std::size_t page_count_ = 0;
  std::vector<file_source> clones_;
};

} // namespace troupe::storage::restic

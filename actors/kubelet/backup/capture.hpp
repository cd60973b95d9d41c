#pragma once
#include "net/owned/tree_change.hpp"
#include "storage/restic/snapshot_draft.hpp"

namespace troupe::actors::kubelet {

struct capture_options {
  std::string volume{};          ///< The directory to back up
  std::string clone_directory{}; ///< A private directory on the same file system
  /// Inodes and timestamps of an earlier snapshot are compared only if it has this tag.
  std::string tag{};
  std::size_t memory_bytes{};
  /// Gets the bytes that were read so far. It is called for each file and chunk, and throws to stop.
  std::function<void(std::int64_t)> on_progress{};
  /// The clock that stamps the files.
  std::function<std::time_t()> now = [] { return std::time(nullptr); };
  /// A pass leaves recently changed files to `record` until they have this size together.
  std::int64_t busy_bytes_max = std::int64_t{64} << 20;
  /// Gets the allocated bytes of a file before it is cloned. If it returns false, `record` reads the file instead.
  std::function<bool(std::int64_t)> may_clone = [](std::int64_t) { return true; };
};

/// Saves an untrusted directory as it was at one instant, without a copy of it. Passes over the live directory store
/// its chunks. `record` then runs while the writers are frozen, and needs to read only the files that have changed
/// since. It opens one name at a time, so no concurrent change can lead it out of the directory.
///
/// All calls block. After an exception, discard the object.
class volume_capture {
public:
  volume_capture(storage::restic::repository& destination, storage::restic::staging_area& staging,
                 const storage::restic::scratch_table& table, capture_options options);

  /// Returns the bytes that an upload would add to the destination. It stops counting once they exceed `limit`.
  [[nodiscard]] std::int64_t measure(std::int64_t limit);
  /// Reads the files that have changed since the previous snapshot or pass.
  void prepare(storage::restic::new_chunks handling);
  /// Fixes the content of the snapshot. If `is_frozen`, a concurrent change is an error.
  void record(bool is_frozen);

  struct snapshot {
    std::string id{};
    std::int64_t file_bytes{};
  };
  /// Uploads the rest of what `record` has seen.
  snapshot commit(const timespec& time);

private:
  using tree_entry = net::owned::tree_entry;
  using open_file = std::shared_ptr<const tree_entry>;
  using file_visitor = std::function<void(const open_file&, const struct stat&)>;

  void load_previous_snapshot();
  [[nodiscard]] storage::restic::file_source source_of(const open_file& opened, std::int64_t size);
  /// For the names in the open directories.
  [[nodiscard]] std::int64_t name_budget() const { return static_cast<std::int64_t>(options_.memory_bytes); }
  void visit_changed_files(const tree_entry& directory, std::size_t depth, std::int64_t name_bytes,
                           const file_visitor& visit);
  [[nodiscard]] std::vector<std::string> names_in(const tree_entry& directory, std::size_t depth,
                                                  std::int64_t& name_bytes) const;
  void record_entry(const tree_entry& entry, std::string name, std::size_t depth, std::int64_t name_bytes);
  void record_file(const tree_entry& entry, storage::restic::node file);
  [[nodiscard]] bool record_clone(const tree_entry& opened, const storage::restic::node& file);
  void note_change(const std::string& path) const;

  storage::restic::repository& repository_;
  capture_options options_;
  tree_entry root_;
  storage::restic::file_contents contents_;
  storage::restic::snapshot_draft draft_;
  std::int64_t read_bytes_ = 0;
  bool is_frozen_ = false;
};

} // namespace troupe::actors::kubelet

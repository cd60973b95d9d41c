#pragma once
#include "storage/restic/node.hpp"
#include "storage/restic/repository.hpp"
#include "storage/restic/staging_area.hpp"

namespace troupe::storage::restic {

/// What happens to chunks that the repository lacks.
enum class new_chunks : std::uint8_t {
  upload,
  stage, ///< Uploads only those for which the staging area has no room.
};

class file_too_large : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// Knows the chunks of each file that the previous snapshot or an earlier pass has read, by its inode. Each of these
/// chunks is in the repository or in the staging area.
class file_contents {
public:
  /// `memory_bytes` limits the list of one file's chunks.
  file_contents(repository& destination, staging_area& staging, const scratch_table& table, std::size_t memory_bytes);

  /// Learns the files of a snapshot whose inodes and timestamps are still meaningful.
  void load(const blob_id& root, const std::function<void()>& on_progress);
  /// Returns the content of a file that has not changed since it was read.
  [[nodiscard]] std::optional<std::vector<chunk>> find_unchanged(const struct stat& status) const;
  /// Reads a file, whose `status` is from before that. See `node::status` for its change time.
  std::vector<chunk> read(const struct stat& status, const file_source& file, new_chunks handling);
  /// Returns how many bytes an upload of the file would add, besides those that earlier calls have returned.
  [[nodiscard]] std::int64_t measure(const file_source& file);
  /// Uploads those of the chunks that are only staged.
  void upload_staged(std::span<const chunk> content);

private:
  [[nodiscard]] std::optional<node> find(const struct stat& status) const;
  void remember(const node& file);
  void load_file(node file);
  void check_chunk_count(std::size_t count) const;

  repository& repository_;
  staging_area& staging_;
  scratch_table files_, measured_;
  std::size_t memory_bytes_;
};

} // namespace troupe::storage::restic

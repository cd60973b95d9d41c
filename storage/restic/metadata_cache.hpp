#pragma once
#include "storage/restic/backend.hpp"
#include "storage/restic/blob.hpp"
#include <filesystem>

namespace troupe::storage::restic {

/// Keeps downloaded indexes, snapshots and packs of trees in restic's own cache, so that neither program downloads a
/// file twice. Uploads are not cached, because the check after a backup must read them from the destination.
class metadata_cache {
public:
  /// `directory` is the one of this repository, below `RESTIC_CACHE_DIR`.
  metadata_cache(backend& files, std::filesystem::path directory, space_check has_room)
      : files_(files), directory_(std::move(directory)), has_room_(std::move(has_room)) {}

  /// Returns a whole file, which matches its ID.
  [[nodiscard]] std::string read(const std::string& type, const blob_id& id);
  /// Returns a part of a pack, which the caller must authenticate. Returns nothing if the pack cannot be cached.
  [[nodiscard]] std::optional<std::string> read_part(const blob_id& pack, std::size_t offset, std::size_t size);
  /// The same, but it first checks the whole pack, and downloads it again if that is necessary.
  [[nodiscard]] std::string reload_part(const blob_id& pack, std::size_t offset, std::size_t size);

private:
  [[nodiscard]] std::filesystem::path path_of(const std::string& type, const blob_id& id) const;

  backend& files_;
  std::filesystem::path directory_;
  space_check has_room_;
  bool is_writable_ = true;
};

} // namespace troupe::storage::restic

#pragma once
#include "storage/restic/blob.hpp"
#include <fstream>
#include <map>
#include <optional>

namespace troupe::storage::restic {

/// Holds new chunks while an application waits, because an upload would take longer. It uses memory first, and then
/// one file.
class staging_area {
public:
  staging_area(std::string path, std::size_t memory_bytes, space_check has_room)
      : path_(std::move(path)), memory_bytes_(memory_bytes), has_room_(std::move(has_room)) {}

  /// Returns false if there is no room.
  [[nodiscard]] bool add(const blob_id& id, std::string_view data);
  [[nodiscard]] bool contains(const blob_id& id) const { return chunks_.contains(id); }
  /// The chunk must exist.
  [[nodiscard]] std::string read(const blob_id& id);
  /// Whether `add` has ever returned false.
  [[nodiscard]] bool has_overflowed() const { return has_overflowed_; }

private:
  struct staged_chunk {
    std::string data{}; ///< Empty if it is in the file
    std::int64_t offset{}, size{};
  };
  [[nodiscard]] std::optional<staged_chunk> store(std::string_view data);

  std::string path_;
  std::size_t memory_bytes_;
  space_check has_room_;
  std::map<blob_id, staged_chunk> chunks_;
  std::size_t data_bytes_ = 0;
  std::fstream file_;
  std::int64_t file_bytes_ = 0;
  bool has_overflowed_ = false;
};

} // namespace troupe::storage::restic

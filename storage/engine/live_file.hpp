#pragma once
#include "storage/engine/error.hpp"
#include <cstdint>
#include <string>

namespace troupe::storage::engine {

/// A file that an open database or journal needs at its next start. Open descriptors and caches hide damage, so the
/// checks below reach the file by its path. They block.
struct live_file {
  enum class format : std::uint8_t { checksummed, table, manifest };

  std::string path;
  format kind = format::checksummed;
  std::uint64_t bytes = 0;    ///< The file has at least this much data.
  std::uint32_t checksum = 0; ///< The CRC-32C of that data, if the format is `checksummed`
  std::uint64_t inode = 0;    ///< Of the descriptor that receives the writes, or 0
  /// The preallocated size. It reveals a truncation even after new writes have extended the file.
  std::uint64_t allocated = 0;
};

/// Detects a deleted, replaced or truncated file. It does not read a file that has its full size.
[[nodiscard]] result<void> check_metadata(const live_file& file);
/// Evicts the file from the page cache, reads it and compares its checksums.
[[nodiscard]] result<void> check_content(const live_file& file);

} // namespace troupe::storage::engine

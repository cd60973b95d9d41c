#pragma once
#include "storage/mvcc/types.hpp"
#include <string_view>
#include <vector>

/// What a backup holds: of one shard or of several, leases and the newest version of every key at one revision
/// (docs/reference/formats/storage.md).
namespace troupe::storage::backup {

inline constexpr std::string_view first_line = "troupe-backup 2\n";
/// One shard without a number; still read.
inline constexpr std::string_view first_line_of_one = "troupe-backup 1\n";
inline constexpr std::string_view first_line_start = "troupe-backup "; ///< of any version
/// The digest begins at a multiple of this, by which etcd's clients know that they got a whole file.
inline constexpr std::size_t block_bytes = 512;

struct header {
  std::int64_t taken_seconds = 0; ///< since 1970, by the clock of whoever asked for it
  /// What the maker wants to find beside the keys: of a cluster its identity (join_identity.hpp), of a
  /// store alone nothing.
  std::string about;
  bool operator==(const header&) const = default;
};

/// Begins the leases and keys of a shard.
struct shard {
  std::uint32_t id = 0;
  mvcc::revision revision = 0;
  bool operator==(const shard&) const = default;
};

struct lease {
  mvcc::lease_id id = 0;
  std::int64_t ttl_seconds = 0; ///< granted; it starts anew after a restore
  bool operator==(const lease&) const = default;
};

/// Kinds of records in data chunks.
enum class record_kind : std::uint8_t { lease = 1, key = 2, shard = 3 };

struct shard_summary {
  shard which;
  std::uint64_t leases = 0, keys = 0;
  std::uint64_t bytes = 0; ///< of its records
  std::uint32_t hash = 0;  ///< CRC-32C of its records: the same for the same content
};
/// Of a whole backup.
struct summary {
  header head;
  std::vector<shard_summary> shards; ///< by id
  std::uint64_t leases = 0, keys = 0;
  std::uint64_t file_bytes = 0;
  std::uint32_t hash = 0; ///< as that of a shard, of all of them
  std::string sha256;     ///< of the file without its last 32 bytes, which are it; in hexadecimal
};

} // namespace troupe::storage::backup

#pragma once
#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <sys/types.h>

/// Predicts the outcome of copying a volume. Errors are thrown as `std::runtime_error`.
namespace troupe::tools::kubectl::importing {

struct disk_usage {
  std::int64_t bytes{}, inodes{};
};

struct volume_survey {
  disk_usage usage{};
  /// The digest of the names, owners, modes, sizes and modification times. A copy has the same one.
  std::string listing{};
  /// `listing`, followed by the digest of the change times, which a process cannot set.
  std::string version{};
  bool has_other_owners = false;
};
/// Reads no file content, but fails on a tree that a copy could not read.
[[nodiscard]] volume_survey survey_volume(const std::filesystem::path& directory);

/// Adds up what the copies of one import need on each file system.
class space_budget {
public:
  /// Fails unless `draft` can be written and has room for the copy. Returns the fraction of the disk that stays free.
  double reserve(const std::filesystem::path& source, const std::filesystem::path& draft, disk_usage needed);

private:
  std::map<dev_t, disk_usage> reserved_;
};

} // namespace troupe::tools::kubectl::importing

#pragma once
#include "policies/runtime/interface/log_limits.hpp"
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// The files in the log directory of a container, from the oldest to the newest:
///
///   0.log.20261122-155910.gz          rotated and compressed by an earlier release
///   0.log                             the end of the previous run
///   1.log.20261122-160228             rotated at this UTC time
///   1.log.20261122-160228.000000001   rotated in the same second, or after the clock was set back
///   1.log                             the file that the container writes
///
/// actors/runtime/embedded/container_log_writer.c follows the same rules.
namespace troupe::policies::oci {

/// Returns the part of a rotated file's name by which it is sorted. It is empty for other files.
[[nodiscard]] std::string_view rotation_order(std::string_view name);

/// Selects the rotated files of `log` from the names in its directory, oldest first.
[[nodiscard]] std::vector<std::string> rotated_files(const std::vector<std::string>& names, std::string_view log);

/// Returns a name for `log` that sorts after all rotated files. `time` has the form "2026-11-22T16:02:28Z".
[[nodiscard]] std::string rotated_name(const std::vector<std::string>& names, std::string_view log,
                                       std::string_view time);

struct log_file_size {
  std::string name;
  std::uint64_t bytes = 0;
  bool operator==(const log_file_size&) const = default;
};

/// Returns the rotated files that must shrink, and their new sizes, so that the directory has room for a full `log`.
/// A size of 0 means deletion. The newest rotated file always stays. A `file_bytes` of 0 limits only the number.
[[nodiscard]] std::vector<log_file_size> plan_log_cleanup(std::vector<log_file_size> files, std::string_view log,
                                                          const log_limits& limits);

} // namespace troupe::policies::oci

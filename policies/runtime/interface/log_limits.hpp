#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace troupe::policies::oci {

/// containerLogMaxSize and containerLogMaxFiles. A container's annotations carry them to the runtime.
struct log_limits {
  std::uint64_t file_bytes = 0;
  std::uint32_t files = 0; ///< Includes the current file
};

void annotate_log_limits(std::map<std::string, std::string>& annotations, const log_limits& limits);
/// Returns nothing if the log is unlimited, or if an earlier release has created the container.
[[nodiscard]] std::optional<log_limits> log_limits_of(const std::map<std::string, std::string>& annotations);

} // namespace troupe::policies::oci

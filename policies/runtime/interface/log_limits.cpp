#include "policies/runtime/interface/log_limits.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::oci {

namespace {
constexpr auto log_size_annotation = "troupe.dev/log-max-size", log_files_annotation = "troupe.dev/log-max-files";
} // namespace

void annotate_log_limits(std::map<std::string, std::string>& annotations, const log_limits& limits) {
  annotations[log_size_annotation] = std::to_string(limits.file_bytes);
  annotations[log_files_annotation] = std::to_string(limits.files);
}

std::optional<log_limits> log_limits_of(const std::map<std::string, std::string>& annotations) {
  // The product of both limits must fit into 63 bits.
  constexpr std::uint64_t bytes_max = std::uint64_t{1} << 50, files_max = 1000;
  const auto number = [&](const char* key) -> std::uint64_t {
    const auto found = annotations.find(key);
    return found == annotations.end() ? 0 : text::leading_number<std::uint64_t>(found->second);
  };
  const auto bytes = number(log_size_annotation), files = number(log_files_annotation);
  if (bytes == 0 || files < 2) return std::nullopt;
  return log_limits{std::min(bytes, bytes_max), static_cast<std::uint32_t>(std::min(files, files_max))};
}

} // namespace troupe::policies::oci

#pragma once
#include <cstdint>
#include <string>
#include <string_view>

/// Interprets a test of whether a file system can hold the upper layer of an overlay.
namespace troupe::policies::oci {

enum class overlay_step : std::uint8_t { prepare, mount, replace_directory };

struct overlay_failure {
  overlay_step step = overlay_step::prepare;
  int error_number = 0;
};

/// False for the errors that a full disk, a missing module or missing privileges cause.
[[nodiscard]] bool is_fault_of_file_system(const overlay_failure& failed);
[[nodiscard]] std::string describe(const overlay_failure& failed);
[[nodiscard]] std::string unsuitable_file_system_message(std::string_view directory, const overlay_failure& failed);

} // namespace troupe::policies::oci

#pragma once
#include "policies/api/json.hpp"
#include <chrono>
#include <optional>

/// The limits of the flight recorder, and the text of its recordings.
/// docs/reference/inspection-api.md has the format.
namespace troupe::policies::inspection {

inline constexpr std::size_t recording_bytes_max = std::size_t{256} * 1024, saved_recordings_max = 8;
inline constexpr const char* recordings_path = "/troupe/v1/inspect/recordings";
inline constexpr const char* recording_path = "/troupe/v1/inspect/recording";

/// Keeps a crash loop from loading the disk, and from quickly replacing the recordings of other faults.
class recording_limiter {
public:
  /// `fault` identifies the reason and the actor. `now` is a monotonic time.
  [[nodiscard]] bool admit(const std::string& fault, std::chrono::nanoseconds now);

private:
  std::string last_fault_;
  std::optional<std::chrono::nanoseconds> last_time_;
};

/// Formats the response of `recordings_path`.
[[nodiscard]] std::string recording_list_text(const api::json::object& response);
/// Shows the messages of the actors with this name or ID, or of the first few actors if `actor` is empty.
[[nodiscard]] std::string recording_text(const api::json::object& recording, std::string_view actor);

} // namespace troupe::policies::inspection

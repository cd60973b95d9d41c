#pragma once
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include <vector>

/// The saved recordings in a data directory. All calls block.
namespace troupe::actors::inspector {

/// Returns the newest first.
[[nodiscard]] error_or<std::vector<std::uint64_t>> saved_recording_ids(const std::string& data_dir);
[[nodiscard]] error_or<api::json::object> read_recording(const std::string& data_dir, std::uint64_t id);
/// Returns the new ID, and deletes the oldest recordings beyond the limit.
[[nodiscard]] error_or<std::uint64_t> write_recording(const std::string& data_dir, std::string_view content);

} // namespace troupe::actors::inspector

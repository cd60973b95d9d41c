#pragma once
#include "policies/api/time.hpp"
#include <string>
#include <string_view>

// The labels of Secrets that hold service account tokens.
namespace troupe::policies::controllers {

/// The date on which the token was last used. The API server sets it.
inline constexpr std::string_view last_used_label = "kubernetes.io/legacy-token-last-used";
/// The date on which the controller manager invalidated the unused token.
inline constexpr std::string_view invalid_since_label = "kubernetes.io/legacy-token-invalid-since";

/// Formats a date in UTC for these labels: "2026-12-24".
[[nodiscard]] inline std::string date_of(api::time_point time) { return api::format_time(time).substr(0, 10); }

} // namespace troupe::policies::controllers

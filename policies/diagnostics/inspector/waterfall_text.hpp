#pragma once
#include "policies/api/json.hpp"

namespace troupe::policies::inspection {

/// Formats the response of /troupe/v1/inspect/waterfall. Its rows are cut at `columns`, unless that is 0.
[[nodiscard]] std::string waterfall_text(const api::json::object& waterfall, std::size_t columns);

/// Formats the response of /troupe/v1/inspect/requests. Without `all`, it shows only the newest entries, and fits them
/// into `columns` unless that is 0.
[[nodiscard]] std::string recent_requests_text(const api::json::object& response, bool all, std::size_t columns);

} // namespace troupe::policies::inspection

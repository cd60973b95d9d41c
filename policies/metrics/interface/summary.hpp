#pragma once
#include "policies/api/json.hpp"
#include <string_view>

namespace troupe::policies::metrics {

/// Converts a stock kubelet's /stats/summary to what Troupe's kubelet reports: {"node": NodeMetrics, "pods":
/// [PodMetrics]}. A node or pod whose usage is not fully known yet is left out.
[[nodiscard]] api::json::object usage_in_summary(std::string_view node, const api::json::value& summary);

} // namespace troupe::policies::metrics

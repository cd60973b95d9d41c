#pragma once
#include "policies/api/json.hpp"
#include "policies/kubelet/stats/node_stats.hpp"

namespace troupe::policies::metrics {

/// The document of a kubelet's /stats/summary. `only_cpu_and_memory`: without the rest, as its parameter of that name.
[[nodiscard]] api::json::object summary(const node_stats& node, bool only_cpu_and_memory);

} // namespace troupe::policies::metrics

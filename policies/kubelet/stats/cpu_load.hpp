#pragma once
#include "policies/framework/load/cpu_load.hpp"
#include "policies/kubelet/stats/throttling.hpp"

namespace troupe::policies::metrics {

/// Lists up to eight running containers that reach their CPU limit in at least a quarter of the time.
[[nodiscard]] inspection::cpu_load cpu_load_of(const node_stats& node, const throttling_tracker& throttling);

} // namespace troupe::policies::metrics

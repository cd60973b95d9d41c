#pragma once
#include "policies/kubelet/stats/node_stats.hpp"
#include <string>

namespace troupe::policies::metrics {

/// A kubelet's /metrics/resource: what metrics-server reads.
[[nodiscard]] std::string resource_page(const node_stats& node);
/// A kubelet's /metrics/cadvisor: what dashboards of containers ask for.
[[nodiscard]] std::string cadvisor_page(const node_stats& node);
/// What a kubelet's /metrics says of the volumes of claims.
[[nodiscard]] std::string volumes_page(const node_stats& node);

} // namespace troupe::policies::metrics

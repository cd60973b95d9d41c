#pragma once
#include "actors/framework/controller/controller.hpp"
#include "policies/controller_manager/helm/helm_chart.hpp"

namespace troupe::actors::controller {

/// Follows no objects until the cluster has the type HelmChart.
[[nodiscard]] binding helm_charts(const policies::helm::proxy_settings& proxy);

} // namespace troupe::actors::controller

#pragma once
#include "actors/framework/controller/controller.hpp"

namespace troupe::actors::controller {

/// Follows no objects until the cluster has the type HelmChart.
[[nodiscard]] binding helm_charts();

} // namespace troupe::actors::controller

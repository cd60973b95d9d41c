#pragma once
#include "policies/scheduler/framework.hpp"

namespace troupe::policies::scheduling::volume_limits {

/// A driver may say in the CSINode how many of its volumes fit the node.
[[nodiscard]] plugin make();

} // namespace troupe::policies::scheduling::volume_limits

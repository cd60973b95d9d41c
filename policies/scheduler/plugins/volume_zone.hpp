#pragma once
#include "policies/scheduler/framework.hpp"

namespace troupe::policies::scheduling::volume_zone {

/// A volume with labels of a zone or region is used in that one.
[[nodiscard]] plugin make();

} // namespace troupe::policies::scheduling::volume_zone

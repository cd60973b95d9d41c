#pragma once
#include "policies/scheduler/framework.hpp"

namespace troupe::policies::scheduling::volume_restrictions {

/// A claim with the access mode ReadWriteOncePod has one pod at a time.
[[nodiscard]] plugin make();

} // namespace troupe::policies::scheduling::volume_restrictions

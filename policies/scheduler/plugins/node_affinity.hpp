#pragma once
#include "policies/scheduler/framework.hpp"

namespace troupe::policies::scheduling::node_affinity {

/// nodeSelector and required node affinity decide, preferred node affinity scores by the sum of the weights of the
/// terms that match.
[[nodiscard]] plugin make();

} // namespace troupe::policies::scheduling::node_affinity

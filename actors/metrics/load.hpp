#pragma once
#include "policies/metrics/interface/history.hpp"

namespace troupe::actors::metrics {

/// What the machine and this process use just now, and what its API server has answered.
[[nodiscard]] policies::metrics::load_reading read_load();

} // namespace troupe::actors::metrics

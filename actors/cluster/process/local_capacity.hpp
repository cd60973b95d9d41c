#pragma once
#include "actors/cluster/capacity/monitor.hpp"

namespace troupe::actors::cluster {

/// Measures this process and the disk of its store.
[[nodiscard]] std::shared_ptr<capacity_probe> local_capacity_probe(const std::string& data_dir);

} // namespace troupe::actors::cluster

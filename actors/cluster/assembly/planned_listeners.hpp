#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "policies/framework/listeners.hpp"

namespace troupe::actors::cluster {

/// Lists the TCP listeners of a node's process. Once they are open, `config` has the ports that they got.
[[nodiscard]] std::vector<policies::planned_listener> planned_listeners(const cluster_config& config);

} // namespace troupe::actors::cluster

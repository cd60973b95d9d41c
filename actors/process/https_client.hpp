#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::cluster {

/// Blocks until the response has arrived.
[[nodiscard]] error_or<cluster_response> call_registrar(const cluster_request& request);

/// Suspends the task until the response has arrived. If `caller` is null, it blocks the thread instead.
task<error_or<cluster_response>> send_over_https(actor_core* caller, cluster_request request);

} // namespace troupe::actors::cluster

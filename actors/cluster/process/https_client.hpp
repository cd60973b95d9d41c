#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"

namespace troupe::actors::cluster {

/// Blocks until the response has arrived.
[[nodiscard]] cluster_result call_registrar(const cluster_request& request);

/// Sends the request on a helper thread of `caller`. If that is null, it blocks the calling thread instead.
task<cluster_result> send_over_https(actor_core* caller, cluster_request request);

} // namespace troupe::actors::cluster

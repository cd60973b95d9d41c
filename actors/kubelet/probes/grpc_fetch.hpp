#pragma once
#include "actors/kubelet/probes/prober.hpp"
#include <chrono>

namespace troupe::actors::kubelet {

/// Asks the health service of gRPC (grpc.health.v1.Health/Check) for the service that `path` names, without TLS.
[[nodiscard]] check_result ask_health(const network_check& check, std::chrono::steady_clock::time_point deadline);

} // namespace troupe::actors::kubelet

#pragma once
#include "actors/kubelet/probes/prober.hpp"
#include <chrono>

namespace troupe::actors::kubelet {

/// Carries out a network check with blocking sockets within its timeout. The texts follow Kubernetes' probes.
[[nodiscard]] check_result carry_out(const network_check& check);

/// Asks the health service of gRPC (grpc.health.v1.Health/Check) for the service that `path` names.
[[nodiscard]] check_result ask_health(const network_check& check, std::chrono::steady_clock::time_point deadline);

} // namespace troupe::actors::kubelet

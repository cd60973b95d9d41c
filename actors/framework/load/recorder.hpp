#pragma once
#include "policies/framework/load/api_clients.hpp"
#include "policies/framework/load/pod_delays.hpp"
#include <caf/fwd.hpp>
#include <memory>

/// Attributes the load of a process to API clients and pods, for `troupe inspect top`. The records are shared state and
/// not an actor, so that a flood of requests fills no mailbox. Any thread can use them.
namespace troupe::actors {

void record_api_request(caf::actor_system& system, const policies::inspection::served_request& request);
[[nodiscard]] policies::inspection::api_load recent_api_load(caf::actor_system& system);

/// The step runs until the last copy of its timer is destroyed.
using pod_step_timer = std::shared_ptr<void>;
[[nodiscard]] pod_step_timer time_pod_step(caf::actor_system& system, policies::inspection::container_step step);
[[nodiscard]] policies::inspection::pod_delay_report recent_pod_delays(caf::actor_system& system);

} // namespace troupe::actors

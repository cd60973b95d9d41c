#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/handle.hpp"
#include "actors/framework/directory/interface.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::cluster {

[[nodiscard]] bool announces_vip(const cluster_config& config);

/// Fails if this host cannot announce --api-vip.
/// A running node may hold the address itself.
[[nodiscard]] error_or<> check_api_vip(const cluster_config& config, bool is_node_running = false);

/// Starts the speaker for --api-vip. Returns null if the host has no such address or no API server.
[[nodiscard]] any_actor announce_api_vip(caf::actor_system& system, const environment_ptr& env,
                                         const directory::directory_actor& directory, const cluster_config& config);

} // namespace troupe::actors::cluster

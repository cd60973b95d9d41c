#pragma once
#include "actors/framework/base/handle.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/proxy/wireguard/device_actor.hpp"

namespace troupe::actors::wireguard {

/// Spawns the actor that announces the node's key, keeps the peers of `device` current and reports the condition
/// `WireGuardUnavailable`. The two actors exit together.
[[nodiscard]] any_actor spawn_mesh(caf::local_actor& parent, const directory::directory_actor& directory,
                                   std::uint64_t node_id, const std::string& node_name, const device_actor& device,
                                   const std::string& cluster_cidrs);

} // namespace troupe::actors::wireguard

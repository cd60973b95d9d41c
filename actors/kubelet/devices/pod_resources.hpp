#pragma once
#include "actors/kubelet/devices/claims.hpp"
#include "actors/kubelet/devices/devices.hpp"

namespace troupe::actors::devices {

struct pod_resources_config {
  std::string node;
  std::string home; ///< The directory of kubelet.sock
  manager_actor devices{};
  claims_actor claims{};
};

/// Serves the kubelet's pod resources API, from which node agents learn which container has which device.
[[nodiscard]] any_actor spawn_pod_resources(caf::actor_system& system, const directory::directory_actor& directory,
                                            pod_resources_config config);

} // namespace troupe::actors::devices

#pragma once
#include "actors/kubelet/devices/claims.hpp"
#include "actors/kubelet/devices/devices.hpp"
#include "net/devices/pod_resources.pb.h"
#include "policies/kubelet/devices/ledger.hpp"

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

// Builds the responses of the pod resources API.

namespace podresources = net::devices::podresources;

/// Lists the pod's sidecars and regular containers with their devices.
[[nodiscard]] podresources::Pod report_pod(const api::object& pod, const policies::devices::ledger& ledger,
                                           const held_claims& claims);

/// Lists all healthy devices, including those that are in use.
[[nodiscard]] podresources::AllocatableResponse report_allocatable(const policies::devices::ledger& ledger);

} // namespace troupe::actors::devices

#pragma once
#include "actors/kubelet/devices/claims.hpp"
#include "net/devices/pod_resources.pb.h"
#include "policies/kubelet/devices/ledger.hpp"

/// Builds the responses of the pod resources API.
namespace troupe::actors::devices {

namespace podresources = net::devices::podresources;

/// Lists the pod's sidecars and regular containers with their devices.
[[nodiscard]] podresources::Pod report_pod(const api::object& pod, const policies::devices::ledger& ledger,
                                           const held_claims& claims);

/// Lists all healthy devices, including those that are in use.
[[nodiscard]] podresources::AllocatableResponse report_allocatable(const policies::devices::ledger& ledger);

} // namespace troupe::actors::devices

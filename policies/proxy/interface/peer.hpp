#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/proxy/interface/ruleset.hpp"

namespace troupe::policies::network_policy {

/// The type under which nodes follow `peer_of` all pods. The API does not serve it.
inline const api::group_resource peers_type{"troupe.dev", "podpeers"};
inline const api::group_resource policies_type{"networking.k8s.io", "networkpolicies"};

/// Empty for a pod that has no address of its own: not yet, not any more, or only that of its host.
[[nodiscard]] std::vector<ip_address> addresses_of(corev1::pod pod);

/// The numbers that the pod's containers and sidecars give to port names. The names point into the pod.
using port_numbers = std::map<std::pair<std::string_view, protocol>, std::vector<std::uint16_t>>;
[[nodiscard]] port_numbers named_ports_of(corev1::pod pod);

/// What other nodes may know of a pod: name, labels, addresses and named ports, each where a pod has it. Nothing for a
/// pod without an address.
[[nodiscard]] std::optional<api::json::object> peer_of(corev1::pod pod);

} // namespace troupe::policies::network_policy

#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/views/core_v1.hpp"
#include <cstdint>
#include <string_view>

/// How hosts and controllers record which traffic a host serves. A host reports its ports in annotations of its Node.
/// A host without a kubelet has no Node, and uses the Lease with its name instead.
namespace troupe::policies::services {

inline constexpr std::string_view host_lease_namespace = "kube-node-lease";

/// The UDP and TCP port on which a host serves DNS to other hosts, unless it is in use.
inline constexpr std::uint16_t cluster_dns_port = 6353;
/// Has the actual port while the host's DNS server responds.
inline constexpr std::string_view dns_port_annotation = "troupe.dev/dns-port";
/// The EndpointSlices of the built-in DNS servers have this label and value.
inline constexpr std::string_view slice_manager_label = "endpointslice.kubernetes.io/managed-by",
                                  builtin_dns_manager = "dns.troupe.dev";

/// On a Node whose machine lacks a component. "Services" means that it has no proxy, and so serves no Gateways either.
inline constexpr std::string_view not_serving_annotation = "troupe.dev/not-serving", no_services = "Services",
                                  no_gateways = "Gateways";
/// On a Node: the ports on which other processes of its machine serve Ingresses, separated by commas.
inline constexpr std::string_view machine_ingress_ports_annotation = "troupe.dev/machine-ingress-ports";

[[nodiscard]] bool is_builtin_dns_slice(const api::object& slice);

/// Returns the Node's first InternalIP of the secondary family, or an empty string.
[[nodiscard]] std::string_view secondary_address(corev1::node node);

/// Returns the Node's first InternalIP. It is empty for a simulated Node, which shares the address of a real one.
[[nodiscard]] std::string_view machine_address(corev1::node node);
/// Returns the Node whose pods run on the machine with this address, or null.
[[nodiscard]] api::object_ptr node_on_machine(const api::object_table& nodes, std::string_view address);

} // namespace troupe::policies::services

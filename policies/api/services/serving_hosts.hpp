#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/address_span.hpp"
#include <array>
#include <cstdint>
#include <map>
#include <set>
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

/// A Node has this annotation while it serves Ingresses. The value is a comma-separated list of the ports.
inline constexpr std::string_view ingress_ports_annotation = "troupe.dev/ingress-ports";
/// Includes the ports of other processes on the Node's machine.
[[nodiscard]] std::set<std::uint16_t> ingress_ports_of(corev1::node node);

/// Not WireGuard's usual port, which a VPN on the host may need.
inline constexpr std::uint16_t wireguard_port = 6441;
/// VXLAN, WireGuard, LAN discovery and DNS.
inline constexpr std::array<std::uint16_t, 4> cluster_udp_ports{8472, wireguard_port, 6442, cluster_dns_port};

/// Why a Service cannot have this port on a node address, such as "is reserved for SSH", or empty. Covers the
/// ports that are the same in every cluster.
[[nodiscard]] std::string_view fixed_port_use(bool tcp, std::int64_t port) noexcept;

/// The destinations that the external IPs and load balancer addresses of a Service must not capture.
struct reserved_addresses {
  std::vector<address_span> ranges;  ///< the Service CIDR and the pod CIDR
  std::set<ip_address> cluster_ips;  ///< those outside the Service CIDR
  std::set<ip_address> nodes;        ///< the addresses of all nodes
  std::set<std::uint16_t> tcp_ports; ///< the API, link, kubelet and etcd ports of all nodes
  std::map<ip_address, std::set<std::uint16_t>> ingress_ports;
  /// All addresses of this host. Only external IPs must avoid them, because kube-vip adds a load balancer's here.
  std::set<ip_address> host{};

  void add_node(corev1::node node);
  /// Why the destination is reserved; empty if it is free. Ingress ports are free for `from_balancer`, because a load
  /// balancer grants them only to a Gateway or before the first Ingress exists.
  [[nodiscard]] std::string_view conflict(const ip_address& address, bool tcp, std::uint16_t port,
                                          bool from_balancer) const;
  /// Why a node port or health check port cannot be served; empty if it can.
  [[nodiscard]] std::string_view node_port_conflict(bool tcp, std::uint16_t port) const;
  bool operator==(const reserved_addresses&) const = default;
};

/// The allocated node ports outside the default range. A wider range can cover all ports, so it is not reserved.
class node_port_index {
public:
  /// `service` is null if it was deleted. Returns the Services that expose a port that became allocated or free.
  [[nodiscard]] std::set<api::object_key> update(const api::object_key& key, const api::object* service);
  [[nodiscard]] bool contains(bool tcp, std::int64_t port) const { return allocated_.contains(port_id(tcp, port)); }

private:
  using port_id = std::pair<bool, std::int64_t>; ///< Whether it is a TCP port, and its number
  struct service_ports {
    std::set<port_id> allocated, exposed;
  };
  std::map<api::object_key, service_ports> services_;
  std::multiset<port_id> allocated_; ///< The next holder of a port can be updated before the previous one.
  std::set<std::pair<port_id, api::object_key>> exposed_;
};

} // namespace troupe::policies::services

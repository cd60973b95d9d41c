#pragma once
#include "policies/api/services/serving_hosts.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/address_span.hpp"
#include <array>
#include <map>
#include <set>

namespace troupe::policies::services {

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

  void add_node(corev1::node node);
  /// Why the destination is reserved; empty if it is free. Ingress ports are free for `from_balancer`, because a load
  /// balancer grants them only to a Gateway or before the first Ingress exists.
  [[nodiscard]] std::string_view conflict(const ip_address& address, bool tcp, std::uint16_t port,
                                          bool from_balancer) const;
  bool operator==(const reserved_addresses&) const = default;
};

} // namespace troupe::policies::services

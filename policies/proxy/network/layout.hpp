#pragma once
#include "policies/api/object_table.hpp"
#include "policies/proxy/interface/overlay.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/proxy/network/cluster_cidrs.hpp"
#include <compare>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// How packets come from one node to the pods of another.
///
///   both nodes on one subnet     pods of B  via  address of B           dev eth0               (direct)
///   a router between them        pods of B  via  first pod address of B dev tr-<instance>-v    (VXLAN, RFC 7348)
///
/// The tunnel learns nothing: who is behind it is written down as static neighbour and forwarding entries, which
/// follow from the nodes' addresses.
namespace troupe::policies::network {

/// A Node has this annotation if its address is on a device without next hops. Two such nodes use the tunnel even in
/// one subnet. Older releases do not set it, and would not have a tunnel to receive the packets.
inline constexpr std::string_view needs_tunnel_annotation = "troupe.dev/needs-tunnel";

/// A node's part in the secondary family of a dual-stack cluster.
struct node_stack {
  ip_address address; ///< If it is unspecified, the pods are reached through the tunnel.
  subnet pods;
  bool operator==(const node_stack&) const = default;
};

/// Another node, as far as packets to its pods are concerned.
struct node {
  std::string name;
  ip_address address; ///< In the primary family, which the tunnel uses for the pod traffic of both families
  subnet pods;
  std::optional<node_stack> secondary{};
  bool needs_tunnel = false; ///< It has the annotation.
  bool operator==(const node&) const = default;
};

struct node_list {
  std::vector<node> nodes;           ///< in order of name
  std::vector<std::string> problems; ///< why a node's pods are not reached, one sentence each
  bool self_needs_tunnel = false;    ///< The local Node has the annotation.
};

/// The other nodes of the cluster: those with an InternalIP of the primary family and a pod CIDR inside the cluster's.
/// Of two nodes with overlapping pod CIDRs, only the older one is listed. Nodes without a pod CIDR yet and simulated
/// nodes, whose CIDRs lie elsewhere, are left out silently.
[[nodiscard]] node_list nodes_of(const api::object_table& nodes, const node& self, const subnet& cluster,
                                 const std::optional<cluster_cidrs>& secondary = {});

struct interface_address {
  ip_address address;
  int bits = 32;
};

/// A network interface of this machine that is up.
struct interface {
  std::string name;
  std::uint32_t mtu = 1500;
  std::vector<interface_address> addresses;
  bool has_next_hops = true;
};

/// What this node knows of its machine.
struct machine_view {
  std::vector<interface> interfaces;
  std::vector<subnet> foreign; ///< destinations of routes that others made; {0, 0} is a default route
};

/// What this node knows of its cluster.
struct cluster_view {
  std::string instance, cluster_id;
  node self; ///< address 0: not known
  subnet cluster, services;
  std::uint16_t overlay_port = overlay_port_default;
  bool direct = true; ///< false: all nodes through the tunnel, for networks that let only their own addresses pass
  std::vector<node> nodes;
  std::uint16_t api_port = 0; ///< of the API server on this node; 0: there is none
  std::set<ip_address> outlying = {}; ///< addresses of services that are not in `services`
  bool wireguard = false;       ///< Pod traffic must leave the node only through the WireGuard device.
  std::optional<cluster_cidrs> secondary{}; ///< Of a dual-stack cluster
  bool external_network = false;            ///< A CNI plugin connects the pods.
};

struct tunnel {
  std::string name;
  std::uint32_t number = 0; ///< VNI
  std::uint16_t port = 0;
  ip_address local;           ///< outer source address; 0: the kernel chooses
  std::set<ip_address> addresses; ///< The sources of the node's own packets to pods behind the tunnel
  hardware_address hardware{};
  std::uint32_t mtu = 0;
  bool operator==(const tunnel&) const = default;
};

/// One family of a node behind the tunnel. In what a kernel shows, an entry of which a half is missing has zeros there.
struct peer {
  ip_address address;  ///< next hop of the route to its pods
  hardware_address hardware{};
  ip_address node;     ///< where the encapsulated packets go
  auto operator<=>(const peer&) const = default;
};

struct route {
  subnet to;
  ip_address via;       ///< 0: the destination is on the interface's link
  std::string device; ///< If empty, the route rejects packets.
  ip_address source;    ///< of the node's own packets; 0: the kernel chooses
  auto operator<=>(const route&) const = default;
};

/// Everything that is ours in the kernel, as it is or as it should be.
struct layout {
  std::optional<tunnel> device;
  std::set<peer> peers;
  std::set<route> routes;
  bool operator==(const layout&) const = default;
};

struct layout_plan {
  layout wanted;
  std::vector<std::string> problems; ///< one sentence each
  std::optional<bool> needs_tunnel{}; ///< For the annotation. Unset while the host lacks the node's address.
};

/// Which nodes are reached directly and which through the tunnel; there is a tunnel only if somebody is behind it.
/// A route to the service range is part of it where the machine has no other one: without any route the kernel
/// refuses the node's own packets before the packet filter can translate their destination.
[[nodiscard]] layout_plan plan_layout(const cluster_view& cluster, const machine_view& machine);

struct remove_device {
  std::string name;
  bool operator==(const remove_device&) const = default;
};
struct make_device {
  tunnel what;
  bool operator==(const make_device&) const = default;
};
struct remove_peer {
  peer what;
  bool operator==(const remove_peer&) const = default;
};
struct add_peer {
  peer what;
  bool operator==(const add_peer&) const = default;
};
struct remove_route {
  route what;
  bool operator==(const remove_route&) const = default;
};
/// Takes the place of our route to the same destination, if there is one.
struct put_route {
  route what;
  bool operator==(const put_route&) const = default;
};
using step = std::variant<remove_device, make_device, remove_peer, add_peer, remove_route, put_route>;

/// What leads from one layout to the other, in an order in which each step can be done: a route that moves from one
/// path to another is replaced at once and not missing in between; a tunnel that changes is made anew, with all that
/// leads through it. Nothing if the two are equal.
[[nodiscard]] std::vector<step> steps_between(const layout& present, const layout& wanted);

} // namespace troupe::policies::network

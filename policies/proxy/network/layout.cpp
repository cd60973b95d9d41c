#include "policies/proxy/network/layout.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include <algorithm>
#include <fmt/format.h>

// The choice between a direct route and VXLAN depends on the subnet of the interface that has the node's address. Both
// nodes make the same choice, so traffic is symmetric and passes reverse-path filters. A device without next hops, such
// as TUN or WireGuard, cannot carry direct routes. A node on such a device sets the annotation
// `troupe.dev/needs-tunnel`, and two such nodes use VXLAN.
//
// Each family gets a direct route if the nodes share a subnet in that family. Otherwise it uses the one tunnel, which
// runs over the primary family. IPv6 routes through the tunnel have a link-local next hop, which is derived from the
// peer's MAC address.

namespace troupe::policies::network {

namespace {

std::optional<ip_address> internal_address(corev1::node node, ip_family family) {
  for (const auto entry : node.status().addresses())
    if (entry.type() == "InternalIP")
      if (auto found = services::parse_address(entry.address()); found && found->family() == family) return found;
  return std::nullopt;
}

/// Returns the Node's pod CIDR inside `cluster`.
std::optional<subnet> pod_range(corev1::node node, const subnet& cluster) {
  for (const auto cidr : node.spec().pod_cidrs())
    if (auto found = parse_subnet(cidr); found && cluster.contains(*found)) return found;
  const auto single = parse_subnet(node.spec().pod_cidr());
  return single && cluster.contains(*single) ? single : std::nullopt;
}

/// The secondary CIDR must belong to the primary one. Otherwise a node could claim that of another node.
std::optional<node_stack> secondary_stack(corev1::node node, const subnet& primary, const subnet& cluster,
                                          const subnet& secondary_cluster) {
  const auto pods = pod_range(node, secondary_cluster);
  const auto expected =
      parse_subnets(node_cidrs(to_text(cluster) + "," + to_text(secondary_cluster), to_text(primary)));
  if (!pods || *pods != expected.back()) return std::nullopt;
  return node_stack{internal_address(node, pods->family()).value_or(ip_address()), *pods};
}

/// Describes the overlap of the two pod CIDRs, if there is one.
std::string clash(const node& fresh, const node& earlier) {
  if (fresh.pods.overlaps(earlier.pods))
    return fmt::format("node {}: its pod CIDR {} overlaps {} of node {}", fresh.name, to_text(fresh.pods),
                       to_text(earlier.pods), earlier.name);
  return {};
}

/// The API server sets the creation time, so a node cannot choose its place in this order.
std::vector<api::object_ptr> oldest_nodes_first(const api::object_table& nodes) {
  std::vector<api::object_ptr> out;
  out.reserve(nodes.size());
  for (const auto& object : nodes)
    out.push_back(object);
  std::ranges::stable_sort(out, {}, [](const api::object_ptr& object) {
    return api::string_at(object->metadata(), {"creationTimestamp"});
  });
  return out;
}

constexpr std::uint32_t mtu_default = 1500;

/// The interface and range that the node's own address is in. Only its range counts as "the same subnet": then both
/// ends decide alike, and packets come back the way they went, which reverse-path filters demand.
struct underlay {
  const interface* device = nullptr;
  subnet range;
  ip_address own;
};

underlay underlay_of(const machine_view& machine, const ip_address& self) {
  for (auto& i : machine.interfaces)
    for (auto& a : i.addresses) {
      if (a.address != self || self.unspecified()) continue;
      // DHCPv6 assigns single addresses, and a router advertisement adds the route to their subnet.
      const bool advertised = a.bits == 128 && std::ranges::count(machine.foreign, subnet_of(self, 64)) > 0;
      return {&i, subnet_of(self, advertised ? 64 : a.bits), self};
    }
  return {};
}

tunnel tunnel_of(const cluster_view& c, const underlay& under) {
  const auto mtu = under.device ? under.device->mtu : mtu_default;
  tunnel out{overlay_name(c.instance),
             overlay_number(c.cluster_id),
             c.overlay_port,
             // The kernel does not report an unspecified IPv6 address, so such a tunnel would always seem outdated.
             under.device || c.self.address.v6 ? c.self.address : ip_address(),
             {c.self.pods.first_host()},
             overlay_hardware(c.self.address),
             overlay_mtu(mtu, c.self.address.family())};
  if (c.self.secondary) out.addresses.insert(c.self.secondary->pods.first_host());
  return out;
}

void add_service_routes(layout& out, const cluster_view& c, const cluster_cidrs& cidrs, const machine_view& machine,
                        const underlay& under) {
  if (!under.device) return;
  const auto family = cidrs.services.family();
  auto add = [&](const subnet& range) {
    if (std::ranges::none_of(machine.foreign, [&](auto& to) { return to.contains(range); }))
      out.routes.insert({range, {}, under.device->name, under.own.family() == family ? under.own : ip_address()});
  };
  add(cidrs.services);
  for (const auto& address : c.outlying)
    if (address.family() == family && !cidrs.pods.contains(address)) add(single_address(address));
}

/// An IPv6 next hop is link-local, because the kernel rejects one that another route leads to.
ip_address tunnel_next_hop(const subnet& pods, const hardware_address& hardware) {
  if (!pods.base.v6) return pods.first_host();
  auto out = ip_address::from_number(ip_family::ipv6, text::uint128{0xfe80} << 112);
  std::ranges::copy(hardware, out.bytes.end() - hardware.size());
  return out;
}

/// Adds the route to one of the pod CIDRs of `n`.
void add_pod_route(layout_plan& out, const cluster_view& c, const machine_view& machine, const underlay& under,
                   const node& n, const node_stack& stack) {
  for (auto& f : machine.foreign)
    if (stack.pods.contains(f))
      out.problems.push_back(
          fmt::format("node {}: another route to {} may divert traffic from its pods", n.name, to_text(f)));
  const bool direct = c.direct && !(c.self.needs_tunnel && n.needs_tunnel);
  if (direct && under.device && !stack.address.unspecified() && under.range.contains(stack.address)) {
    out.wanted.routes.insert({stack.pods, stack.address, under.device->name, {}});
    return;
  }
  const auto hardware = overlay_hardware(n.address);
  const auto next_hop = tunnel_next_hop(stack.pods, hardware);
  out.wanted.peers.insert({next_hop, hardware, n.address});
  out.wanted.routes.insert({stack.pods, next_hop, overlay_name(c.instance), {}});
}

bool leads_to(const std::set<route>& routes, const subnet& to) {
  auto at = routes.lower_bound(route{to, 0, {}, 0}); // They are in order of destination.
  return at != routes.end() && at->to == to;
}

} // namespace

node_list nodes_of(const api::object_table& nodes, const node& self, const subnet& cluster,
                   const std::optional<cluster_cidrs>& secondary) {
  node_list out;
  // Ranges do not overlap, so that looking at the neighbours in order is enough.
  std::map<ip_address, const node*> by_range, by_address;
  out.nodes.reserve(nodes.size());
  auto note = [&](const node& n) {
    by_range.emplace(n.pods.base, &n);
    by_address.emplace(n.address, &n);
  };
  note(self);
  for (const auto& object : oldest_nodes_first(nodes)) {
    const bool needs_tunnel = object->annotations().contains(needs_tunnel_annotation);
    if (object->name() == self.name) {
      out.self_needs_tunnel = needs_tunnel;
      continue;
    }
    auto address = internal_address(*object, cluster.family());
    auto pods = pod_range(*object, cluster);
    if (!address || !pods) continue;
    // A host without a Node shares its machine with this one, such as a stock kubelet, whose pods need no route.
    if (*address == self.address && !nodes.find({"", self.name})) continue;
    node fresh{std::string(object->name()), *address, *pods, {}, needs_tunnel};
    if (secondary) fresh.secondary = secondary_stack(*object, *pods, cluster, secondary->pods);
    std::string problem;
    auto after = by_range.upper_bound(fresh.pods.base);
    if (after != by_range.end()) problem = clash(fresh, *after->second);
    if (problem.empty() && after != by_range.begin()) problem = clash(fresh, *std::prev(after)->second);
    if (!problem.empty()) {
      out.problems.push_back(std::move(problem));
      continue;
    }
    // A node can report any address at any time, so the owner is unknown. Both keep their routes.
    if (const auto same = by_address.find(fresh.address); same != by_address.end())
      out.problems.push_back(fmt::format("node {}: its address {} is also used by node {}", fresh.name,
                                         services::to_text(fresh.address), same->second->name));
    if (fresh.address == self.address) continue;
    out.nodes.push_back(std::move(fresh));
    note(out.nodes.back());
  }
  std::ranges::sort(out.nodes, {}, &node::name);
  return out;
}

layout_plan plan_layout(const cluster_view& c, const machine_view& machine) {
  layout_plan out;
  const auto under = underlay_of(machine, c.self.address);
  const auto second = c.self.secondary ? underlay_of(machine, c.self.secondary->address) : underlay{};
  // Without the node's address, the host still needs a route to reach Services.
  add_service_routes(out.wanted, c, {c.cluster, c.services}, machine,
                     under.device ? under : underlay_of(machine, c.self.pods.first_host()));
  if (c.secondary) add_service_routes(out.wanted, c, *c.secondary, machine, second.device ? second : under);
  if (c.wireguard) {
    // The route of the WireGuard device takes precedence. Without that device, the default route must not apply.
    out.wanted.routes.insert({c.cluster, {}, {}, {}});
    if (c.secondary) out.wanted.routes.insert({c.secondary->pods, {}, {}, {}});
    return out;
  }
  if (under.device)
    out.needs_tunnel = !under.device->has_next_hops || (second.device && !second.device->has_next_hops);
  for (auto& n : c.nodes) {
    add_pod_route(out, c, machine, under, n, {n.address, n.pods});
    if (n.secondary) add_pod_route(out, c, machine, second, n, *n.secondary);
  }
  if (!out.wanted.peers.empty()) out.wanted.device = tunnel_of(c, under);
  return out;
}

std::vector<step> steps_between(const layout& present, const layout& wanted) {
  std::vector<step> out;
  auto peers = present.peers;
  auto routes = present.routes;
  bool new_device = present.device && present.device != wanted.device;
  // Routes that leave the tunnel are moved before it goes.
  auto put_routes = [&](bool through_tunnel) {
    for (auto& r : wanted.routes) {
      if ((wanted.device && r.device == wanted.device->name) != through_tunnel || routes.contains(r)) continue;
      out.emplace_back(put_route{r});
    }
  };
  put_routes(false);
  for (auto& r : present.routes)
    if (!leads_to(wanted.routes, r.to)) out.emplace_back(remove_route{r});
  if (new_device) {
    out.emplace_back(remove_device{present.device->name});
    peers.clear();
    std::erase_if(routes, [&](auto& r) { return r.device == present.device->name; });
  }
  if (wanted.device && present.device != wanted.device) out.emplace_back(make_device{*wanted.device});
  // Both families of a node share one forwarding entry, so removing one peer also breaks the other.
  std::set<hardware_address> removed;
  for (auto& p : peers) {
    if (wanted.peers.contains(p)) continue;
    out.emplace_back(remove_peer{p});
    removed.insert(p.hardware);
  }
  for (auto& p : wanted.peers)
    if (!peers.contains(p) || removed.contains(p.hardware)) out.emplace_back(add_peer{p});
  put_routes(true);
  return out;
}

} // namespace troupe::policies::network

#include "policies/proxy/network/layout.hpp"
#include "policies/api/views/core_v1.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::network {

namespace {

std::optional<ipv4> internal_address(corev1::node node) {
  for (const auto entry : node.status().addresses())
    if (entry.type() == "InternalIP")
      if (auto found = services::parse_ipv4(entry.address())) return found;
  return std::nullopt;
}

/// The IPv4 one of a node's ranges.
std::optional<subnet> pod_range(corev1::node node) {
  for (const auto cidr : node.spec().pod_cidrs())
    if (auto found = parse_subnet(cidr)) return found;
  return parse_subnet(node.spec().pod_cidr());
}

/// Who of the earlier ones stands in the way, and with what; empty if nobody.
std::string clash(const node& fresh, const node& earlier) {
  if (fresh.pods.overlaps(earlier.pods))
    return fmt::format("node {}: its pod CIDR {} overlaps {} of node {}", fresh.name, to_text(fresh.pods),
                       to_text(earlier.pods), earlier.name);
  if (fresh.address == earlier.address)
    return fmt::format("node {}: its address {} is also used by node {}", fresh.name, services::to_text(fresh.address),
                       earlier.name);
  return {};
}

constexpr std::uint32_t mtu_default = 1500;

/// The interface and range that the node's own address is in. Only its range counts as "the same subnet": then both
/// ends decide alike, and packets come back the way they went, which reverse-path filters demand.
struct underlay {
  const interface* device = nullptr;
  subnet range;
};

underlay underlay_of(const machine_view& machine, ipv4 self) {
  for (auto& i : machine.interfaces)
    for (auto& a : i.addresses)
      if (a.address == self && self != 0) return {&i, subnet_of(a.address, a.bits)};
  return {};
}

tunnel tunnel_of(const cluster_view& c, const underlay& under) {
  auto mtu = under.device ? under.device->mtu : mtu_default;
  return {overlay_name(c.instance),
          overlay_number(c.cluster_id),
          c.overlay_port,
          under.device ? c.self.address : 0,
          c.self.pods.first_host(),
          overlay_hardware(c.self.address),
          // Less would be no IPv4 link any more (RFC 791).
          std::max<std::uint32_t>(mtu, 68 + overlay_overhead) - overlay_overhead};
}

void add_service_route(layout& out, const cluster_view& c, const machine_view& machine, const underlay& under) {
  if (!under.device) return;
  auto add = [&](const subnet& range) {
    bool covered =
        std::any_of(machine.foreign.begin(), machine.foreign.end(), [&](auto& to) { return to.contains(range); });
    if (!covered) out.routes.insert({range, 0, under.device->name, c.self.address});
  };
  add(c.services);
  for (auto address : c.outlying)
    if (!c.cluster.contains(address)) add({address, 32});
}

bool leads_to(const std::set<route>& routes, const subnet& to) {
  auto at = routes.lower_bound(route{to, 0, {}, 0}); // They are in order of destination.
  return at != routes.end() && at->to == to;
}

} // namespace

node_list nodes_of(const api::object_table& nodes, const node& self, const subnet& cluster) {
  node_list out;
  // Ranges do not overlap, so that looking at the neighbours in order is enough.
  std::map<ipv4, const node*> by_range, by_address;
  out.nodes.reserve(nodes.size());
  auto note = [&](const node& n) {
    by_range.emplace(n.pods.base, &n);
    by_address.emplace(n.address, &n);
  };
  note(self);
  for (auto& object : nodes) {
    if (object->name() == self.name) continue;
    auto address = internal_address(*object);
    auto pods = pod_range(*object);
    if (!address || !pods || !cluster.contains(*pods)) continue;
    // A host without a Node shares its machine with this one, such as a stock kubelet, whose pods need no route.
    if (*address == self.address && !nodes.find({"", self.name})) continue;
    node fresh{std::string(object->name()), *address, *pods};
    std::string problem;
    auto after = by_range.upper_bound(fresh.pods.base);
    if (after != by_range.end()) problem = clash(fresh, *after->second);
    if (problem.empty() && after != by_range.begin()) problem = clash(fresh, *std::prev(after)->second);
    auto same = by_address.find(fresh.address);
    if (problem.empty() && same != by_address.end()) problem = clash(fresh, *same->second);
    if (!problem.empty()) {
      out.problems.push_back(std::move(problem));
      continue;
    }
    out.nodes.push_back(std::move(fresh));
    note(out.nodes.back());
  }
  return out;
}

layout_plan plan_layout(const cluster_view& c, const machine_view& machine) {
  layout_plan out;
  auto under = underlay_of(machine, c.self.address);
  add_service_route(out.wanted, c, machine, under);
  if (c.wireguard) {
    // The route of the WireGuard device takes precedence. Without that device, the default route must not apply.
    out.wanted.routes.insert({c.cluster, 0, {}, 0});
    return out;
  }
  auto name = overlay_name(c.instance);
  for (auto& n : c.nodes) {
    for (auto& f : machine.foreign)
      if (n.pods.contains(f))
        out.problems.push_back(
            fmt::format("node {}: another route to {} may divert traffic from its pods", n.name, to_text(f)));
    bool direct = c.direct && under.device && under.range.contains(n.address);
    if (direct) {
      out.wanted.routes.insert({n.pods, n.address, under.device->name, 0});
      continue;
    }
    out.wanted.peers.insert({n.pods.first_host(), overlay_hardware(n.address), n.address});
    out.wanted.routes.insert({n.pods, n.pods.first_host(), name, 0});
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
  for (auto& p : peers)
    if (!wanted.peers.contains(p)) out.emplace_back(remove_peer{p});
  for (auto& p : wanted.peers)
    if (!peers.contains(p)) out.emplace_back(add_peer{p});
  put_routes(true);
  return out;
}

} // namespace troupe::policies::network

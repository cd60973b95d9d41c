#include "actors/proxy/network/machine.hpp"
#include "net/cni/plugin.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/bridge_filter.hpp"
#include "net/netlink/forwarding.hpp"
#include "net/netlink/monitor.hpp"
#include "net/netlink/neighbour.hpp"
#include "net/netlink/route.hpp"
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fmt/format.h>
#include <map>
#include <net/if.h>

namespace troupe::actors::network {

namespace netlink = net::netlink;
namespace policy = policies::network;

namespace {

bool is_ours(const netlink::route& r, const std::string& instance) {
  return r.protocol == policy::route_protocol && r.metric == policy::route_metric(instance);
}

/// Neighbours and forwarding entries of the tunnel, joined by hardware address.
error_or<> read_peers(const std::string& device, std::set<policy::peer>& out) {
  auto neighbours = netlink::neighbours(device);
  if (!neighbours) return tl::unexpected(neighbours.error());
  auto forwardings = netlink::forwardings(device);
  if (!forwardings) return tl::unexpected(forwardings.error());
  std::multimap<policy::hardware_address, text::ip_address> nodes;
  for (auto& f : *forwardings) nodes.emplace(f.hardware, f.ip);
  auto unused = nodes;
  for (auto& n : *neighbours) {
    const auto found = nodes.find(n.hardware);
    out.insert({n.ip, n.hardware, found == nodes.end() ? text::ip_address() : found->second});
    if (const auto at = unused.find(n.hardware); at != unused.end() && at->second == found->second) unused.erase(at);
  }
  for (auto& [hardware, node] : unused) out.insert({{}, hardware, node});
  return {};
}

error_or<> read_device(const netlink::link& l, const std::vector<netlink::address>& addresses, policy::layout& out) {
  policy::tunnel found{.name = l.name, .hardware = l.hardware, .mtu = l.mtu};
  // A device that is down, or of another kind, equals no wanted one.
  if (l.tunnel && l.up) found.number = l.tunnel->number, found.port = l.tunnel->port, found.local = l.tunnel->local;
  for (auto& a : addresses)
    if (a.index == l.index && a.bits == a.ip.bits()) found.addresses.insert(a.ip);
  out.device = found;
  return read_peers(l.name, out.peers);
}

error_or<> make(const policy::tunnel& t) {
  auto done = netlink::make_vxlan(t.name, {t.number, t.port, t.local}, t.hardware, t.mtu);
  if (!done) return done;
  for (const auto& address : t.addresses) {
    // A node with several addresses may get packets on another way than it sends them.
    if (done)
      done = address.v6 ? netlink::prepare_ipv6_device(t.name)
                        : netlink::set_sysctl("ipv4/conf/" + t.name + "/rp_filter", "2");
    if (done) done = netlink::add_address(t.name, address, address.bits());
  }
  if (!done) (void)netlink::remove_link(t.name);
  return done;
}

error_or<> add(const std::string& device, const policy::peer& p) {
  auto done = netlink::put_forwarding(device, {p.hardware, p.node});
  return done ? netlink::put_neighbour(device, {p.address, p.hardware}) : done;
}

error_or<> remove(const std::string& device, const policy::peer& p) {
  error_or<> done;
  if (!p.address.unspecified()) done = netlink::remove_neighbour(device, p.address);
  if (done && !p.node.unspecified()) done = netlink::remove_forwarding(device, {p.hardware, p.node});
  return done;
}

netlink::route to_kernel(const policy::route& r, const std::string& instance) {
  return {r.to.base, r.to.bits, r.via, if_nametoindex(r.device.c_str()), r.source, policy::route_metric(instance),
          policy::route_protocol, r.device.empty()};
}

error_or<> put(const netlink::route& r, const std::string& device) {
  // Without an interface the kernel would look for one by itself.
  if (r.index == 0 && !r.unreachable) return failure("the interface " + device + " no longer exists");
  return netlink::put_route(r);
}

net::firewall::cluster_traffic traffic_of(const policy::cluster_view& cluster, const policy::machine_view& machine,
                                          const policy::layout& wanted) {
  net::firewall::cluster_traffic out{{}, net::cni::bridge_name(cluster.instance), "", cluster.api_port};
  for (const auto& each : machine.interfaces)
    if (std::ranges::count(each.addresses, cluster.self.address, &policy::interface_address::address) > 0)
      out.uplink = each.name;
  const auto add = [&](const policy::cluster_cidrs& cidrs, const policy::node_stack& own) {
    auto& added = out.families.emplace_back(net::firewall::family_traffic{to_text(cidrs.pods), to_text(cidrs.services),
                                                                          own.pods.first_host().plus(1), own.address});
    for (const auto& route : wanted.routes)
      if (route.device == out.uplink && !route.via.unspecified() && route.via.family() == added.family())
        added.peer = route.via;
  };
  add({cluster.cluster, cluster.services}, {cluster.self.address, cluster.self.pods});
  if (cluster.secondary && cluster.self.secondary) add(*cluster.secondary, *cluster.self.secondary);
  return out;
}

} // namespace

error_or<machine_state> read_machine(const std::string& instance) {
  auto links = netlink::links();
  if (!links) return tl::unexpected(links.error());
  auto addresses = netlink::addresses();
  if (!addresses) return tl::unexpected(addresses.error());
  auto routes = netlink::routes(true);
  if (!routes) return tl::unexpected(routes.error());
  machine_state out;
  std::map<std::uint32_t, std::string> names;
  auto tunnel = policy::overlay_name(instance);
  for (auto& l : *links) {
    names.emplace(l.index, l.name);
    if (l.name == tunnel) {
      if (auto done = read_device(l, *addresses, out.present); !done) return tl::unexpected(done.error());
      continue;
    }
    if (!l.up || l.loopback) continue;
    auto& i = out.machine.interfaces.emplace_back(policy::interface{l.name, l.mtu, {}, l.has_next_hops});
    for (auto& a : *addresses)
      if (a.index == l.index) i.addresses.push_back({a.ip, a.bits});
  }
  for (auto& r : *routes) {
    policy::subnet to{r.to, r.bits};
    if (is_ours(r, instance)) out.present.routes.insert({to, r.via, names[r.index], r.source});
    else if (!r.unreachable) out.machine.foreign.push_back(to);
  }
  return out;
}

error_or<> carry_out(const policy::step& step, const std::string& instance) {
  auto device = policy::overlay_name(instance);
  return std::visit(
    [&](auto& s) -> error_or<> {
      using kind = std::decay_t<decltype(s)>;
      if constexpr (std::is_same_v<kind, policy::remove_device>) return netlink::remove_link(s.name);
      if constexpr (std::is_same_v<kind, policy::make_device>) return make(s.what);
      if constexpr (std::is_same_v<kind, policy::remove_peer>) return remove(device, s.what);
      if constexpr (std::is_same_v<kind, policy::add_peer>) return add(device, s.what);
      if constexpr (std::is_same_v<kind, policy::remove_route>)
        return netlink::remove_route(to_kernel(s.what, instance));
      if constexpr (std::is_same_v<kind, policy::put_route>) return put(to_kernel(s.what, instance), s.what.device);
    },
    step);
}

error_or<machine_state> machine_cache::read(const std::string& instance) {
  constexpr int reuses_max = 11; // The kernel does not announce every change.
  if (!changes_) changes_ = netlink::subscribe_to_changes().value_or(net::process::fd());
  const bool has_changed = !changes_ || netlink::take_changes(changes_.number());
  // The subscription does not cover the neighbors of a tunnel.
  if (!has_changed && last_ && !last_->present.device && reuses_++ < reuses_max) return *last_;
  reuses_ = 0;
  auto state = read_machine(instance);
  last_ = state ? std::optional(*state) : std::nullopt;
  return state;
}

error_or<kernel_report> reconcile(const policy::cluster_view& cluster, net::firewall::reconciler& firewall,
                                  machine_cache* cache) {
  auto state = cache ? cache->read(cluster.instance) : read_machine(cluster.instance);
  if (!state) return tl::unexpected(state.error());
  auto plan = policy::plan_layout(cluster, state->machine);
  kernel_report out;
  out.tunnel = plan.wanted.device.has_value();
  out.needs_tunnel = plan.needs_tunnel;
  out.problems = std::move(plan.problems);
  auto note = [&](const error_or<>& done) {
    if (!done) out.errors.push_back(done.error().message());
  };
  const auto traffic = traffic_of(cluster, state->machine, plan.wanted);
  for (const auto& each : traffic.families)
    note(netlink::enable_forwarding(each.family()));
  const auto filtered = netlink::load_bridge_filter().and_then([&] {
    return cluster.external_network ? netlink::filter_all_bridges()
                                    : netlink::filter_bridge(net::cni::bridge_name(cluster.instance));
  });
  if (!filtered) out.host.push_back({"NoBridgeFilter", filtered.error().message()});
  auto opened = firewall.run(cluster.instance, traffic);
  if (!opened) {
    out.errors.push_back("accept pod traffic in the firewall: " + opened.error().message());
  } else {
    out.steps += opened->changed;
    for (auto& why : opened->blocked) out.host.push_back({"FirewallClosed", std::move(why)});
    for (auto& why : opened->not_applied) out.host.push_back({"OutgoingRuleNotApplied", std::move(why)});
  }
  for (auto& step : policy::steps_between(state->present, plan.wanted)) {
    note(carry_out(step, cluster.instance));
    ++out.steps;
  }
  return out;
}

std::uint32_t pod_mtu(const std::string& instance, const std::string& node_ip, std::string_view mode) {
  std::uint32_t mtu = 1500;
  auto state = read_machine(instance);
  if (!state) return mtu;
  const auto self = policies::services::parse_address(node_ip);
  bool tunnels = mode == "vxlan";
  for (auto& i : state->machine.interfaces)
    for (auto& a : i.addresses) {
      if (a.address != self) continue;
      mtu = i.mtu;
      tunnels |= mode == "auto" && !i.has_next_hops;
    }
  // Pods that start before the first peer joins must fit through the tunnel too.
  if (tunnels) mtu = policy::overlay_mtu(mtu, text::family_of(node_ip));
  return state->present.device ? std::min(mtu, state->present.device->mtu) : mtu;
}

std::vector<std::string> purge(const std::string& instance, std::string_view cluster_cidr) {
  auto state = read_machine(instance);
  if (!state) return {"routes to other nodes: " + state.error().message()};
  std::vector<std::string> left;
  // wireguard-go exits when its device is removed.
  if (auto done = netlink::remove_link(policy::wireguard_name(instance)); !done) left.push_back(done.error().message());
  for (auto& step : policies::network::steps_between(state->present, {}))
    if (auto done = carry_out(step, instance); !done)
      left.push_back("route to another node: " + done.error().message());
  net::firewall::cluster_traffic traffic{{}, net::cni::bridge_name(instance)};
  for (const auto& pods : policy::parse_subnets(cluster_cidr))
    traffic.families.push_back({.pods = to_text(pods)});
  if (auto done = net::firewall::withdraw(instance, traffic); !done)
    left.push_back("firewall rules that accept pod traffic: " + done.error().message());
  return left;
}

} // namespace troupe::actors::network

#include "net/cni/bridge.hpp"
#include "net/cni/leases.hpp"
#include "net/cni/plugin.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/forwarding.hpp"
#include "net/netlink/link.hpp"
#include "net/netlink/namespace.hpp"
#include "net/netlink/route.hpp"
#include "policies/api/plain_text.hpp"
#include "policies/text/error.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>
#include <stdexcept>
#include <unistd.h>

namespace troupe::net::cni {

namespace json = api::json;

namespace {

using pod_addresses = std::vector<text::ip_range>;

template <class T> T or_throw(error_or<T> outcome) {
  if (!outcome) throw std::runtime_error(outcome.error().message());
  if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

text::ip_address gateway_for(const text::ip_range& address) { return address.network().plus(1); }

/// As in the plugin, these settings are optional: the kernel may lack IPv6, and /proc/sys may be read-only.
void tune_interface(std::string_view family, const std::string& name, std::string_view key, std::string_view value) {
  (void)netlink::set_sysctl(fmt::format("{}/conf/{}/{}", family, name, key), value);
}

netlink::link existing_link(const std::string& name) {
  auto found = or_throw(netlink::find_link(name));
  if (!found) throw std::runtime_error(fmt::format("the interface {} has disappeared", name));
  return std::move(*found);
}

/// The kernel activates an interface asynchronously, and drops its packets until then.
netlink::link running_link(const std::string& name) {
  // The intervals add up to 20 seconds.
  for (int interval_ms = 1; interval_ms < 200; ++interval_ms) {
    if (auto found = existing_link(name); found.running) return found;
    ::poll(nullptr, 0, interval_ms);
  }
  throw std::runtime_error(fmt::format("timed out waiting for the interface {} to come up", name));
}

/// Runs for each pod, because another program can delete or reconfigure the bridge.
netlink::link ensure_bridge(const bridge_network& network, const pod_addresses& addresses) {
  or_throw(netlink::make_bridge(network.bridge, gateway_for(addresses.at(0)), network.mtu));
  auto bridge = existing_link(network.bridge);
  if (bridge.kind != "bridge") throw std::runtime_error(network.bridge + " already exists but is not a bridge");
  tune_interface("ipv6", bridge.name, "accept_ra", "0"); // Pods must not advertise routes to the host.
  for (const auto& address : addresses) {
    or_throw(netlink::add_address(bridge.name, gateway_for(address), address.prefix));
    or_throw(netlink::enable_forwarding(address.base.family()));
  }
  return bridge;
}

netlink::link configure_pod_interface(const std::string& name, const pod_addresses& addresses) {
  tune_interface("ipv6", name, "accept_dad", "0");
  or_throw(netlink::set_up(name));
  auto device = running_link(name);
  for (const auto& address : addresses) {
    if (address.base.v6) {
      tune_interface("ipv6", "lo", "disable_ipv6", "0");
      tune_interface("ipv6", name, "disable_ipv6", "0");
      tune_interface("ipv6", name, "ndisc_notify", "1");
    }
    or_throw(netlink::add_address(name, address.base, address.prefix));
    or_throw(netlink::add_default_route(device.index, gateway_for(address)));
  }
  tune_interface("ipv4", name, "arp_notify", "1");
  return device;
}

/// The last of `devices` is the pod's.
result bridge_result(const std::vector<netlink::link>& devices, const pod_addresses& addresses, const attachment& to) {
  result out;
  json::array interfaces, ips, routes;
  for (const auto& each : devices)
    interfaces.push_back(
        json::object{{"name", each.name}, {"mac", fmt::format("{:02x}", fmt::join(each.hardware, ":"))}});
  interfaces.back().as_object()["sandbox"] = to.netns;
  for (const auto& each : addresses) {
    const auto gateway = gateway_for(each).to_string();
    out.ips.push_back(each.base.to_string());
    ips.push_back(json::object{{"interface", std::ssize(devices) - 1},
                               {"address", fmt::format("{}/{}", out.ips.back(), each.prefix)},
                               {"gateway", gateway}});
    routes.push_back(json::object{{"dst", each.base.v6 ? "::/0" : "0.0.0.0/0"}, {"gw", gateway}});
  }
  out.document = {{"cniVersion", "1.0.0"}, {"interfaces", interfaces}, {"ips", ips}, {"routes", routes}};
  return out;
}

} // namespace

error_or<result> attach_to_bridge(const bridge_network& network, const attachment& to) try {
  const auto addresses = or_throw(reserve_addresses(network, to));
  const auto bridge = ensure_bridge(network, addresses);
  const auto name = fmt::format("veth{:08x}", api::fnv1a(to.id) & 0xffffffff);
  or_throw(netlink::make_bridge_port(name, bridge.index, to.interface, to.netns, network.mtu));
  tune_interface("ipv6", name, "accept_ra", "0");
  // A bridge port needs no link-local address, which would add routes, packets and notifications for each pod.
  tune_interface("ipv6", name, "addr_gen_mode", "1");
  netlink::link inner;
  or_throw(netlink::in_network(to.netns, [&] { inner = configure_pod_interface(to.interface, addresses); }));
  const auto outer = running_link(name);
  // This makes the kernel announce the addresses. Neighbors may have cached the MAC address of their previous owner.
  or_throw(netlink::in_network(to.netns, [&] { or_throw(netlink::set_hardware_address(inner.name, inner.hardware)); }));
  return bridge_result({bridge, outer, inner}, addresses, to);
} catch (const std::runtime_error& error) {
  return failure(error.what());
}

error_or<> detach_from_bridge(const bridge_network& network, const attachment& to) try {
  // The interface is deleted first, so that two pods never have the same address.
  if (!to.netns.empty()) or_throw(netlink::in_network(to.netns, [&] { or_throw(netlink::remove_link(to.interface)); }));
  return release_addresses(network, to);
} catch (const std::runtime_error& error) {
  return failure(error.what());
}

} // namespace troupe::net::cni

#include "actors/process/api_vip.hpp"
#include "actors/cloud_controller/component.hpp"
#include "actors/cloud_controller/load_balancer/speaker.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/process/machine.hpp"
#include "net/lan/presence.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/monitor.hpp"
#include "net/netlink/route.hpp"
#include "policies/cloud_controller/load_balancer/address_book.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

namespace troupe::actors::cluster {

namespace {

/// Releasing an address that the host got elsewhere would harm the host. The lease of a process that has just crashed
/// looks like a single address from DHCP, but it ends within seconds.
bool is_host_address(const text::ip_address& vip, bool is_node_running) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  const auto changes = net::netlink::subscribe_to_changes();
  for (;;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    const auto assigned = listing_or_warn(net::netlink::addresses());
    const auto found = std::ranges::find(assigned, vip, &net::netlink::address::ip);
    if (found == assigned.end()) return false;
    if (found->permanent || found->bits != vip.bits() || left.count() <= 0) return true;
    if (is_node_running) return false;
    const auto timeout = changes ? left : std::min(left, std::chrono::milliseconds(100));
    pollfd event{changes ? changes->number() : -1, POLLIN, 0};
    if (::poll(&event, 1, static_cast<int>(timeout.count())) > 0) net::netlink::take_changes(event.fd);
  }
}

/// Returns the special role that the address has in the host's networks, or an empty string.
std::string reserved_role(const text::ip_address& vip) {
  for (const auto& route : listing_or_warn(net::netlink::routes()))
    if (route.via == vip) return "is a gateway of this host";
  for (const auto& own : listing_or_warn(net::netlink::addresses())) {
    if (own.bits > own.ip.bits() - 2) continue;
    const auto cidr = policies::network::subnet_of(own.ip, own.bits);
    if (vip == cidr.base || (!vip.v6 && vip == cidr.last())) return "is a network or broadcast address";
  }
  return {};
}

std::string vip_conflict(const cluster_config& c, bool is_node_running) {
  const auto vip = policies::services::parse_address(c.api_listener().vip).value_or(text::ip_address());
  const auto mapped = policies::services::parse_any_ip(c.api_listener().vip).value_or(policies::services::any_ip{});
  if (c.api_listener().vip == c.node_ip || is_host_address(vip, is_node_running))
    return "is already an address of this host";
  for (const auto& node : saved_roster(c.data_dir))
    if (!node.removed && node.address == c.api_listener().vip) return "is the address of the node " + node.name;
  if (auto role = reserved_role(vip); !role.empty()) return role;
  if (vip.v6 && !c.uses_ipv6()) return "is an IPv6 address, but the cluster uses only IPv4";
  for (const auto& cidr : policies::network::parse_subnets(c.cluster_cidr + "," + c.service_cidr))
    if (cidr.contains(vip)) return "is in the cluster's network " + to_text(cidr);
  for (const auto& span : policies::load_balancer::parse_pool(c.options.get<cloud::cloud_options>().pool)
                              .value_or(std::vector<policies::services::address_span>{}))
    if (span.contains(mapped)) return "is in --load-balancer-pool";
  return {};
}

} // namespace

error_or<> check_api_vip(const cluster_config& c, bool is_node_running) {
  if (!announces_vip(c)) return {};
  if (::geteuid() != 0) return failure("--api-vip needs root: use sudo");
  if (c.api_listener().address != "0.0.0.0" && c.api_listener().address != "::")
    return failure("--api-vip needs an API server that listens on all addresses: remove --api-address");
  const auto conflict = vip_conflict(c, is_node_running);
  if (conflict.empty()) return {};
  return failure(fmt::format("--api-vip: {} {}; choose an unused address in the subnet of the nodes",
                             c.api_listener().vip, conflict));
}

any_actor announce_api_vip(caf::actor_system& system, const environment_ptr& env,
                           const directory::directory_actor& directory, const cluster_config& c) {
  if (!announces_vip(c)) return {};
  const auto vip = policies::services::parse_any_ip(c.api_listener().vip).value_or(policies::services::any_ip{});
  const auto open = [vip, c](net::lan::presence::listener heard) -> decltype(net::lan::open_presence({}, {})) {
    const auto interfaces = net::lan::ethernet_interfaces();
    // Without the subnet, the presence would fall back to the node's interface, where no client asks for the address.
    if (net::lan::interface_for(interfaces, vip, {}) == nullptr)
      return failure(fmt::format("no Ethernet interface is in the subnet of --api-vip {}", c.api_listener().vip));
    return net::lan::open_presence({}, std::move(heard), net::lan::ipv4_mode::assigned);
  };
  return load_balancer::spawn_vip_speaker(system, env, directory, {c.cluster_id, c.node_name, vip, open});
}

bool announces_vip(const cluster_config& c) { return !c.api_listener().vip.empty() && c.runs(component::apiserver); }

} // namespace troupe::actors::cluster

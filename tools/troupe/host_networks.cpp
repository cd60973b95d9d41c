#include "tools/troupe/host_networks.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/link.hpp"
#include "net/netlink/route.hpp"
#include "policies/proxy/interface/overlay.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

namespace troupe::tools {

std::vector<policies::network::used_network> host_networks() {
  namespace netlink = net::netlink;
  namespace network = policies::network;
  constexpr int default_route_bits_max = 7; // VPN clients split the default route into 0.0.0.0/1 and 128.0.0.0/1.
  std::map<std::uint32_t, std::string> devices;
  for (const auto& link : netlink::links().value_or(std::vector<netlink::link>{}))
    devices[link.index] = link.name;
  const auto is_troupes = [&](std::uint32_t index) { return devices[index].starts_with("tr-"); };
  std::vector<network::used_network> out;
  for (const auto& route : netlink::routes().value_or(std::vector<netlink::route>{})) {
    if (route.bits <= default_route_bits_max || route.protocol == network::route_protocol || is_troupes(route.index))
      continue;
    const auto cidr = network::subnet_of(route.to, route.bits);
    const auto device = route.index == 0 ? "" : " on " + devices[route.index];
    out.push_back({cidr, fmt::format("this host's route to {}{}", network::to_text(cidr), device)});
  }
  for (const auto& address : netlink::addresses().value_or(std::vector<netlink::address>{}))
    if (!is_troupes(address.index))
      out.push_back({network::subnet_of(address.ip, 32),
                     fmt::format("this host's address {} on {}", policies::services::to_text(address.ip),
                                 devices[address.index])});
  return out;
}

void warn_about_overlaps(const actors::cluster::cluster_config& config) {
  // With another runtime, a CNI plugin may have created the routes to pods.
  if (!config.worker || config.runtime != actors::cluster::runtime_kind::embedded) return;
  auto used = host_networks();
  // The node itself adds the cluster DNS address to the loopback interface, where it stays during a restart.
  std::erase_if(used, [&](auto& each) { return policies::network::to_text(each.cidr) == config.dns_address + "/32"; });
  for (const auto& text : {config.cluster_cidr, config.service_cidr}) {
    const auto cidr = policies::network::parse_subnet(text);
    const auto other = std::ranges::find_if(used, [&](auto& each) { return cidr && cidr->overlaps(each.cidr); });
    if (other != used.end())
      fmt::print(stderr, "troupe: warning: the cluster's CIDR {} overlaps {}; addresses in both may be unreachable\n",
                 text, other->description);
  }
}

} // namespace troupe::tools

#include "net/lan/interfaces.hpp"
#include <algorithm>
#include <cstring>
#include <ifaddrs.h>
#include <map>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <string_view>

namespace troupe::net::lan {

namespace {

address address_in(const sockaddr* socket) {
  address out{};
  if (socket->sa_family == AF_INET6) {
    std::memcpy(out.data(), &reinterpret_cast<const sockaddr_in6*>(socket)->sin6_addr, out.size());
    return out;
  }
  std::memcpy(out.data(), &reinterpret_cast<const sockaddr_in*>(socket)->sin_addr, 4);
  return mapped_ipv4(std::span(out).first<4>());
}

/// Single addresses are no networks: the ones that are answered for are such themselves.
bool is_within(const interface::network& network, const address& wanted) {
  if (is_ipv4(network.own) != is_ipv4(wanted) || network.mask.back() == 0xff) return false;
  for (std::size_t i = 0; i < wanted.size(); ++i)
    if (((wanted[i] ^ network.own[i]) & network.mask[i]) != 0) return false;
  return true;
}

} // namespace

std::vector<interface> ethernet_interfaces() {
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return {};
  std::map<std::string_view, interface> by_name;
  for (auto* each = all; each; each = each->ifa_next) {
    if (!each->ifa_addr || (each->ifa_flags & IFF_UP) == 0) continue;
    const std::string_view label = each->ifa_name;
    auto& found = by_name[label.substr(0, label.find(':'))];
    const auto family = each->ifa_addr->sa_family;
    if (auto* link = reinterpret_cast<const sockaddr_ll*>(each->ifa_addr); family == AF_PACKET) {
      if (link->sll_hatype != ARPHRD_ETHER) continue;
      found.index = static_cast<std::uint32_t>(link->sll_ifindex);
      std::copy_n(link->sll_addr, found.hardware.size(), found.hardware.begin());
    } else if ((family == AF_INET || family == AF_INET6) && each->ifa_netmask) {
      found.networks.push_back({address_in(each->ifa_addr), address_in(each->ifa_netmask)});
    }
  }
  std::vector<interface> out;
  for (auto& [name, found] : by_name)
    if (found.index != 0 && !found.networks.empty()) out.push_back(std::move(found));
  freeifaddrs(all);
  return out;
}

const interface* interface_for(const std::vector<interface>& all, const address& wanted, const address& of_node) {
  const interface* fallback = nullptr;
  for (auto& each : all)
    for (auto& network : each.networks) {
      if (is_within(network, wanted)) return &each;
      if (network.own == of_node) fallback = &each;
    }
  return fallback;
}

} // namespace troupe::net::lan

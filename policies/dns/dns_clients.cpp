#include "policies/dns/dns_clients.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/address_span.hpp"
#include <algorithm>

namespace troupe::policies::services {

bool dns_clients::admits(const ip_address& address) const {
  return hosts.contains(address) ||
         std::ranges::any_of(ranges, [=](auto range) { return range.first <= address && address <= range.second; });
}

bool dns_clients::admits_by_route(const ip_address& address, const std::vector<client_route>& routes) const {
  static const std::array private_ranges{text::parse_cidr("10.0.0.0/8"), text::parse_cidr("172.16.0.0/12"),
                                         text::parse_cidr("192.168.0.0/16"), text::parse_cidr("100.64.0.0/10"),
                                         text::parse_cidr("fc00::/7")};
  if (std::ranges::none_of(private_ranges, [&](const auto& range) { return range && range->contains(address); }))
    return false;
  const client_route* best = nullptr;
  for (const auto& route : routes)
    if (route.destination.contains(address) && route.destination.prefix > (best ? best->destination.prefix : 1))
      best = &route;
  return best && (!best->is_uplink || hosts.contains(best->gateway));
}

dns_clients dns_clients_of(const std::vector<std::string>& cidrs, const std::vector<cluster::node_record>& members,
                           const api::object_table& nodes) {
  dns_clients out;
  for (const auto& list : cidrs)
    for (const auto cidr : comma_separated(list))
      if (const auto range = text::parse_cidr(cidr)) out.ranges.emplace_back(range->network(), range->last());
  for (const auto& member : members)
    if (const auto address = parse_address(member.address); address && !member.removed) out.hosts.insert(*address);
  for (const auto& node : nodes)
    out.hosts.merge(node_addresses(node.get()));
  return out;
}

std::set<ip_address> node_addresses(const api::object* node) {
  std::set<ip_address> out;
  if (!node) return out;
  for (const auto entry : corev1::node(*node).status().addresses())
    if (const auto address = parse_address(entry.address())) out.insert(*address);
  return out;
}

} // namespace troupe::policies::services

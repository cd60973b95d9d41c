#include "policies/dns/dns_clients.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/address_span.hpp"
#include <algorithm>

namespace troupe::policies::services {

bool dns_clients::admits(ipv4 address) const {
  return hosts.contains(address) ||
         std::ranges::any_of(ranges, [=](auto range) { return range.first <= address && address <= range.second; });
}

dns_clients dns_clients_of(const std::vector<std::string>& cidrs, const std::vector<cluster::node_record>& members,
                           const api::object_table& nodes) {
  dns_clients out;
  for (const auto& cidr : cidrs) {
    const auto span = parse_span(cidr);
    if (!span) continue;
    const auto first = as_ipv4(span->first), last = as_ipv4(span->last);
    if (first && last) out.ranges.emplace_back(*first, *last);
  }
  for (const auto& member : members)
    if (const auto address = parse_ipv4(member.address); address && !member.removed) out.hosts.insert(*address);
  for (const auto& node : nodes)
    out.hosts.merge(node_addresses(node.get()));
  return out;
}

std::set<ipv4> node_addresses(const api::object* node) {
  std::set<ipv4> out;
  if (!node) return out;
  for (const auto entry : corev1::node(*node).status().addresses())
    if (const auto address = parse_ipv4(entry.address())) out.insert(*address);
  return out;
}

} // namespace troupe::policies::services

#include "policies/cluster/join/serving_address.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::joining {

bool connects_from_own_address(const cluster::node_record& node, std::string_view source) {
  const auto address = text::parse_ip(node.address);
  return address && text::parse_ip(source) == address;
}

std::vector<std::string> serving_addresses(const cluster::node_record& node, std::string_view source,
                                           const std::vector<cluster::node_record>& members,
                                           const reserved_names& reserved) {
  const auto address = text::parse_strict_ip(node.address);
  if (!address || address->loopback() || address->unspecified() || address->maps_ipv4()) return {};
  if (node.control_plane) return {address->to_string()};
  const auto is_same = [&](std::string_view other) { return text::parse_ip(other) == address; };
  if (std::ranges::any_of(reserved.api_addresses, is_same)) return {};
  for (const auto cidr : text::split(reserved.cidrs, ','))
    if (const auto range = text::parse_cidr(cidr); range && range->contains(*address)) return {};
  for (const auto& each : reserved.service_cidrs)
    if (strategy::service_cidr_contains(*each, *address)) return {};
  const bool is_proven = connects_from_own_address(node, source);
  for (const auto& other : members)
    if (other.id != node.id && !other.removed && is_same(other.address) && (other.control_plane || !is_proven))
      return {};
  for (const auto& other : reserved.node_objects)
    for (const auto each : corev1::node(*other).status().addresses())
      if (!is_proven && other->name() != node.name && is_same(each.address())) return {};
  return {address->to_string()};
}

} // namespace troupe::policies::joining

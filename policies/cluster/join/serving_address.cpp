#include "policies/cluster/join/serving_address.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>

namespace troupe::policies::joining {

std::vector<std::string> serving_addresses(const cluster::node_record& node,
                                           const std::vector<cluster::node_record>& members,
                                           std::vector<std::string> api_addresses) {
  const auto address = text::parse_strict_ip(node.address);
  if (!address || address->loopback() || address->unspecified() || address->maps_ipv4()) return {};
  for (const auto& member : members)
    if (member.control_plane && !member.removed) api_addresses.push_back(member.address);
  const auto is_same = [&](const std::string& other) { return text::parse_ip(other) == address; };
  if (!node.control_plane && std::ranges::any_of(api_addresses, is_same)) return {};
  return {address->to_string()};
}

} // namespace troupe::policies::joining

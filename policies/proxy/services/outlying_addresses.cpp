#include "policies/proxy/services/outlying_addresses.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include <algorithm>

namespace troupe::policies::services {

void outlying_addresses::set(const api::object_key& key, const api::object* service) {
  auto addresses = service && !own_.empty() ? cluster_ips_of(*service) : std::vector<ip_address>();
  std::erase_if(addresses, [this](const ip_address& address) {
    return std::ranges::any_of(own_, [&](const auto& cidr) { return cidr.contains(address); });
  });
  if (!addresses.empty())
    of_services_[key] = std::move(addresses);
  else
    of_services_.erase(key);
}

std::set<ip_address> outlying_addresses::all() const {
  std::set<ip_address> out;
  for (auto& [key, addresses] : of_services_)
    out.insert(addresses.begin(), addresses.end());
  return out;
}

} // namespace troupe::policies::services

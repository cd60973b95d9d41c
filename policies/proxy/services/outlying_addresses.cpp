#include "policies/proxy/services/outlying_addresses.hpp"
#include "policies/api/views/core_v1.hpp"

namespace troupe::policies::services {

void outlying_addresses::set(const api::object_key& key, const api::object* service) {
  auto address = service && own_ ? parse_ipv4(corev1::service(*service).spec().cluster_ip()) : std::nullopt;
  if (address && (*address < as_ipv4(own_->first) || *address > as_ipv4(own_->last)))
    of_services_[key] = *address;
  else
    of_services_.erase(key);
}

std::set<ipv4> outlying_addresses::all() const {
  std::set<ipv4> out;
  for (auto& [key, address] : of_services_)
    out.insert(address);
  return out;
}

} // namespace troupe::policies::services

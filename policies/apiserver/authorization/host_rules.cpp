#include "policies/apiserver/authorization/host_rules.hpp"
#include "policies/api/services/serving_hosts.hpp"

namespace troupe::policies::authorization {

bool is_allowed_for_host(const attributes& request) {
  constexpr std::string_view prefix = "troupe:host:";
  const std::string_view user = request.who.name;
  if (!user.starts_with(prefix) || !request.who.in_group("troupe:hosts") || !request.subresource.empty()) return false;
  if (request.api_group.empty() && request.resource == "events")
    return request.verb == "create" || request.verb == "patch";
  return request.api_group == "coordination.k8s.io" && request.resource == "leases" && request.verb == "patch" &&
         request.ns == services::host_lease_namespace && !request.name.empty() &&
         request.name == user.substr(prefix.size());
}

} // namespace troupe::policies::authorization

#include "policies/api/services/cluster_ips.hpp"

namespace troupe::policies::services {

std::vector<ip_address> cluster_ips_of(corev1::service service) {
  const auto spec = service.spec();
  const auto primary = parse_address(spec.cluster_ip());
  if (!primary || spec.type() == "ExternalName") return {};
  const auto secondary = parse_address(spec.cluster_ips()[1]);
  if (!secondary || secondary->family() == primary->family()) return {*primary};
  return {*primary, *secondary};
}

ip_family primary_family_of(corev1::service service) {
  const auto spec = service.spec();
  return spec.ip_families()[0] == "IPv6" ? ip_family::ipv6 : text::family_of(spec.cluster_ip());
}

} // namespace troupe::policies::services

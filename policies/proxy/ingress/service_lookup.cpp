#include "policies/proxy/ingress/service_lookup.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include "policies/api/services/port_protocol.hpp"

namespace troupe::policies::ingress {

corev1::service_port service_lookup::tcp_port(const api::object_key& service, std::string_view name_or_number) {
  auto [known, fresh] = ports_.try_emplace(service);
  if (const auto object = fresh ? services_.find(service) : nullptr) {
    // A port's name may consist of digits, but a reference to a name may not. Such names are skipped.
    for (const auto port : corev1::service(*object).spec().ports()) {
      if (services::port_protocol(port) != "TCP") continue;
      known->second.emplace(std::to_string(port.port()), port);
      auto name = port.name();
      if (name.find_first_not_of("0123456789") != name.npos) known->second.emplace(name, port);
    }
  }
  auto found = known->second.find(name_or_number);
  return found == known->second.end() ? corev1::service_port() : found->second;
}

http_routes::backend service_lookup::backend_of(const api::object_key& service, corev1::service_port port,
                                                const std::string& route) {
  if (indexed_.insert(service.ns).second)
    for (auto& slice : slices_.in_namespace(service.ns))
      slices_of_[services::service_of_slice(*slice)].push_back(slice);
  const auto object = services_.find(service);
  const auto family = object ? services::primary_family_of(*object) : text::ip_family::ipv4;
  auto& index = endpoints_.try_emplace(service, slices_of_[service], "", std::nullopt, family).first->second;
  auto& used = used_[route];
  const auto room = used < route_endpoints_max ? route_endpoints_max - used : 1;
  auto endpoints = index.of(port.name(), "TCP", room).cluster;
  used += endpoints.size();
  return {std::move(endpoints), port.app_protocol() == "kubernetes.io/h2c"};
}

} // namespace troupe::policies::ingress

#include "policies/proxy/ingress/service_lookup.hpp"

namespace troupe::policies::ingress {

const api::json::value* service_lookup::tcp_port(const api::object_key& service, std::string_view name_or_number) {
  auto [known, fresh] = ports_.try_emplace(service);
  auto object = fresh ? services_.find(service) : nullptr;
  if (auto* ports = object ? api::array_at(object->spec(), {"ports"}) : nullptr) {
    // A port's name may consist of digits, but a reference to a name may not. Such names are skipped.
    for (auto& port : *ports) {
      if (api::string_at(port, {"protocol"}, "TCP") != "TCP") continue;
      known->second.emplace(std::to_string(api::int_at(port, {"port"})), &port);
      auto name = api::string_at(port, {"name"});
      if (name.find_first_not_of("0123456789") != name.npos) known->second.emplace(name, &port);
    }
  }
  auto found = known->second.find(name_or_number);
  return found == known->second.end() ? nullptr : found->second;
}

http_routes::backend service_lookup::backend_of(const api::object_key& service, const api::json::value& port,
                                                const std::string& route) {
  if (indexed_.insert(service.ns).second)
    for (auto& slice : slices_.in_namespace(service.ns))
      slices_of_[{service.ns, std::string(api::string_at(slice->labels(), {services::service_name_label}))}].push_back(
          slice);
  auto& index = endpoints_.try_emplace(service, slices_of_[service], "").first->second;
  auto& used = used_[route];
  const auto room = used < route_endpoints_max ? route_endpoints_max - used : 1;
  auto endpoints = index.of(api::string_at(port, {"name"}), "TCP", room).cluster;
  used += endpoints.size();
  return {std::move(endpoints), api::string_at(port, {"appProtocol"}) == "kubernetes.io/h2c"};
}

} // namespace troupe::policies::ingress

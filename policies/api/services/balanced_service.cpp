#include "policies/api/services/balanced_service.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/services/backends.hpp"
#include "policies/api/views/discovery_v1.hpp"
#include <algorithm>
#include <set>

namespace troupe::policies::services {

bool is_balanced(corev1::service service) noexcept { return service.spec().type() == "LoadBalancer"; }

bool is_announced(corev1::service service) noexcept {
  return api::is_condition_true(service.status().conditions(), announced_condition);
}

bool keeps_client_addresses(corev1::service service) noexcept {
  return service.spec().external_traffic_policy() == "Local";
}

std::optional<std::vector<address_span>> source_ranges(corev1::service service) {
  std::vector<std::string_view> texts;
  for (const auto entry : service.spec().load_balancer_source_ranges())
    for (const auto text : comma_separated(entry))
      texts.push_back(text);
  if (texts.empty())
    texts = comma_separated(service.annotations()["service.beta.kubernetes.io/load-balancer-source-ranges"]);
  if (texts.empty()) return std::nullopt;
  std::vector<address_span> spans;
  for (auto text : texts)
    if (auto span = parse_span(text)) spans.push_back(*span);
  return merged(std::move(spans));
}

api::list_view<corev1::load_balancer_ingress> ingress_of(corev1::service service) noexcept {
  return service.status().load_balancer().ingress();
}

std::vector<api::object_ptr> slices_of(const api::object_table& slices, const api::object_key& service) {
  auto out = slices.in_namespace(service.ns);
  std::erase_if(out, [&](auto& slice) { return api::string_map(slice->labels())[service_name_label] != service.name; });
  return out;
}

std::map<std::string, std::size_t, std::less<>> ready_endpoints_by_node(const std::vector<api::object_ptr>& slices) {
  std::map<std::string, std::size_t, std::less<>> out;
  std::map<std::pair<std::string_view, std::string_view>, std::size_t> by_family;
  std::set<std::string_view> counted; // An endpoint may be in several slices.
  for (auto& object : slices) {
    const discoveryv1::endpoint_slice slice = *object;
    if (slice.address_type() == "FQDN") continue;
    for (const auto entry : slice.endpoints()) {
      const auto node = entry.node_name().value_or(""), address = entry.addresses()[0];
      if (node.empty() || address.empty()) continue;
      if (!entry.conditions().ready().value_or(true) || !counted.insert(address).second) continue;
      auto& most = out[std::string(node)];
      most = std::max(most, ++by_family[{node, slice.address_type()}]);
    }
  }
  return out;
}

std::optional<health_check> health_check_of(const api::object& service, const std::vector<api::object_ptr>& slices,
                                            std::string_view node) {
  auto port = corev1::service(service).spec().health_check_node_port();
  if (port < 1 || port > 65535 || service.labels().contains("service.kubernetes.io/service-proxy-name"))
    return std::nullopt;
  auto all = ready_endpoints_by_node(slices);
  auto found = all.find(node);
  const std::size_t count = found == all.end() ? 0 : found->second;
  const api::json::object body{{"service", {{"namespace", service.ns()}, {"name", service.name()}}},
                               {"localEndpoints", count},
                               {"serviceProxyHealthy", true}};
  return health_check{static_cast<std::uint16_t>(port), count > 0 ? 200 : 503, count, api::json::serialize(body)};
}

} // namespace troupe::policies::services

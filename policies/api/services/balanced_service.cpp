#include "policies/api/services/balanced_service.hpp"
#include "policies/api/services/backends.hpp"
#include <algorithm>
#include <set>

namespace troupe::policies::services {

bool is_balanced(const api::object& service) noexcept {
  return api::string_at(service.spec(), {"type"}) == "LoadBalancer";
}

bool is_announced(const api::object& service) noexcept {
  auto* conditions = api::array_at(service.status(), {"conditions"});
  return conditions && std::ranges::any_of(*conditions, [](auto& each) {
           return api::string_at(each, {"type"}) == announced_condition && api::string_at(each, {"status"}) == "True";
         });
}

bool keeps_client_addresses(const api::object& service) noexcept {
  return api::string_at(service.spec(), {"externalTrafficPolicy"}) == "Local";
}

std::optional<std::vector<address_span>> source_ranges(const api::object& service) {
  std::vector<std::string_view> texts;
  if (auto* listed = api::array_at(service.spec(), {"loadBalancerSourceRanges"}))
    for (auto& each : *listed)
      if (each.is_string())
        for (auto text : comma_separated(each.get_string()))
          texts.push_back(text);
  if (texts.empty())
    texts = comma_separated(
        api::string_at(service.annotations(), {"service.beta.kubernetes.io/load-balancer-source-ranges"}));
  if (texts.empty()) return std::nullopt;
  std::vector<address_span> spans;
  for (auto text : texts)
    if (auto span = parse_span(text)) spans.push_back(*span);
  return merged(std::move(spans));
}

const api::json::array& ingress_of(const api::object& service) noexcept {
  static const api::json::array none;
  auto* entries = api::array_at(service.status(), {"loadBalancer", "ingress"});
  return entries ? *entries : none;
}

std::vector<api::object_ptr> slices_of(const api::object_table& slices, const api::object_key& service) {
  auto out = slices.in_namespace(service.ns);
  std::erase_if(out,
                [&](auto& slice) { return api::string_at(slice->labels(), {service_name_label}) != service.name; });
  return out;
}

std::map<std::string, std::size_t, std::less<>> ready_endpoints_by_node(const std::vector<api::object_ptr>& slices) {
  std::map<std::string, std::size_t, std::less<>> out;
  std::set<std::string_view> counted; // An endpoint may be in several slices.
  for (auto& slice : slices) {
    auto* endpoints = api::array_at(slice->body(), {"endpoints"});
    if (!endpoints || api::string_at(slice->body(), {"addressType"}) != "IPv4") continue;
    for (auto& each : *endpoints) {
      auto* addresses = api::array_at(each, {"addresses"});
      auto node = api::string_at(each, {"nodeName"});
      if (node.empty() || !addresses || addresses->empty() || !addresses->front().is_string()) continue;
      if (api::bool_at(each, {"conditions", "ready"}, true) && counted.emplace(addresses->front().get_string()).second)
        ++out[std::string(node)];
    }
  }
  return out;
}

std::optional<health_check> health_check_of(const api::object& service, const std::vector<api::object_ptr>& slices,
                                            std::string_view node) {
  auto port = api::int_at(service.spec(), {"healthCheckNodePort"});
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

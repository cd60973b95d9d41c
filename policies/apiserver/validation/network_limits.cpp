#include "policies/apiserver/validation/network_limits.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

std::size_t spec_list_length(const json::object& body, std::string_view name) {
  auto* list = api::array_at(body, {"spec", name});
  return list ? list->size() : 0;
}

std::size_t source_range_count(const json::object& service) {
  if (auto listed = spec_list_length(service, "loadBalancerSourceRanges")) return listed;
  auto text =
      api::string_at(service, {"metadata", "annotations", "service.beta.kubernetes.io/load-balancer-source-ranges"});
  return text.empty() ? 0 : static_cast<std::size_t>(std::ranges::count(text, ',')) + 1;
}

template <class Measure>
void check_product(report& out, const json::object& body, std::string_view field, std::string_view factors,
                   Measure measure) {
  const std::size_t product = measure(body);
  if (product <= network_product_max || (out.before() && product <= measure(*out.before()))) return;
  out.forbidden(field_path(field), fmt::format("{} is {}, and the limit is {}; split the object into smaller ones",
                                               factors, product, network_product_max));
}

} // namespace

std::size_t policy_rule_combinations(const json::value& rule, std::string_view peers) {
  auto *peer_list = api::array_at(rule, {peers}), *ports = api::array_at(rule, {"ports"});
  std::size_t selectors = 0, blocks = 0, named_ports = 0;
  if (peer_list)
    for (auto& peer : *peer_list) {
      auto* except = api::array_at(peer, {"ipBlock", "except"});
      if (api::object_at(peer, {"ipBlock"}))
        blocks += 1 + (except ? except->size() : 0);
      else
        ++selectors;
    }
  if (ports)
    for (auto& entry : *ports)
      if (auto* port = api::find(entry, {"port"}); port && port->is_string()) ++named_ports;
  return selectors * std::max<std::size_t>(1, ports ? ports->size() : 0) + blocks * named_ports;
}

void check_service_size(report& out, const json::object& body) {
  check_product(out, body, "spec.externalIPs", "the number of ports times external IPs", [](const json::object& s) {
    return spec_list_length(s, "ports") * spec_list_length(s, "externalIPs");
  });
  check_product(out, body, "spec.loadBalancerSourceRanges", "the number of ports times source ranges",
                [](const json::object& s) { return spec_list_length(s, "ports") * source_range_count(s); });
}

void check_network_policy_size(report& out, const json::object& body) {
  check_product(out, body, "spec", "the number of peers times ports in all rules", [](const json::object& policy) {
    std::size_t sum = 0;
    for (auto [direction, peers] : {std::pair("ingress", "from"), std::pair("egress", "to")})
      if (auto* rules = api::array_at(policy, {"spec", direction}))
        for (auto& rule : *rules)
          sum += policy_rule_combinations(rule, peers);
    return sum;
  });
}

} // namespace troupe::policies::validation

#include "policies/apiserver/registry/common/network_limits.hpp"
#include "policies/api/services/rule_limits.hpp"
#include "policies/api/views/core_v1.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

using services::network_product_max;

std::size_t source_range_count(corev1::service service) {
  if (auto listed = service.spec().load_balancer_source_ranges().size()) return listed;
  auto text = service.annotations()["service.beta.kubernetes.io/load-balancer-source-ranges"];
  return text.empty() ? 0 : static_cast<std::size_t>(std::ranges::count(text, ',')) + 1;
}

void check_product(report& out, const json::object& body, std::string_view field, std::string_view factors,
                   std::size_t (*measure)(const json::object&)) {
  const std::size_t product = measure(body);
  if (product <= network_product_max || (out.before() && product <= measure(*out.before()))) return;
  out.forbidden(field_path(field), fmt::format("{} is {}, and the limit is {}; split the object into smaller ones",
                                               factors, product, network_product_max));
}

} // namespace

void check_service_size(report& out, const json::object& body) {
  check_product(out, body, "spec.externalIPs", "the number of ports times external IPs", [](const json::object& s) {
    return corev1::service(s).spec().ports().size() * corev1::service(s).spec().external_ips().size();
  });
  check_product(out, body, "spec.loadBalancerSourceRanges", "the number of ports times source ranges",
                [](const json::object& s) { return corev1::service(s).spec().ports().size() * source_range_count(s); });
}

void check_network_policy_size(report& out, const json::object& body) {
  check_product(out, body, "spec", "the number of peers times ports in all rules", [](const json::object& policy) {
    std::size_t sum = 0;
    const auto spec = networkingv1::network_policy(policy).spec();
    for (const auto rule : spec.ingress())
      sum += services::policy_rule_combinations(rule.from(), rule.ports());
    for (const auto rule : spec.egress())
      sum += services::policy_rule_combinations(rule.to(), rule.ports());
    return sum;
  });
}

} // namespace troupe::policies::validation

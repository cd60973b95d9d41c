#include "policies/api/devices/claim.hpp"
#include "policies/api/conditions.hpp"
#include <fmt/format.h>

namespace troupe::policies::dra {

namespace {

bool device_reports(resourcev1::resource_claim claim, resourcev1::device_request_allocation_result result,
                    std::string_view condition) {
  const auto status = claim.status().devices().find_if([&](auto each) {
    return each.driver() == result.driver() && each.pool() == result.pool() && each.device() == result.device() &&
           each.share_id() == result.share_id();
  });
  return api::is_condition_true(status.conditions(), condition);
}

} // namespace

std::vector<pod_claim> claims_of(corev1::pod pod) {
  std::vector<pod_claim> out;
  for (const auto entry : pod.spec().resource_claims()) {
    pod_claim next{entry.name(), entry.resource_claim_template_name().value_or(""),
                   entry.resource_claim_name().value_or("")};
    bool needed = true;
    for (const auto status : pod.status().resource_claim_statuses()) {
      if (next.from_template.empty() || status.name() != next.name) continue;
      next.claim = status.resource_claim_name().value_or("");
      needed = !next.claim.empty();
    }
    if (needed) out.push_back(next);
  }
  if (const auto name = pod.status().extended_resource_claim_status().resource_claim_name(); !name.empty())
    out.push_back({{}, {}, name, true});
  return out;
}

bool has_claims(const api::object& pod) noexcept {
  return !corev1::pod_spec(pod.spec()).resource_claims().empty() ||
         corev1::pod_status(pod.status()).extended_resource_claim_status();
}

std::string foreign_claim(const api::object& pod, const pod_claim& entry, const api::object& claim) {
  const metav1::owner_reference owner = claim.controller_owner();
  if ((entry.from_template.empty() && !entry.extended) || (owner && owner.uid() == pod.uid())) return {};
  return fmt::format("ResourceClaim {} was not created for Pod {} (Pod is not owner)", claim.key().text(),
                     pod.key().text());
}

resourcev1::allocation_result allocation_of(const api::object& claim) noexcept {
  return resourcev1::resource_claim_status(claim.status()).allocation();
}

api::list_view<resourcev1::resource_claim_consumer_reference> users_of(resourcev1::resource_claim claim) noexcept {
  return claim.status().reserved_for();
}

bool is_reserved_for(resourcev1::resource_claim claim, std::string_view uid) noexcept {
  return bool(users_of(claim).find_if([uid](auto user) { return user.uid() == uid; }));
}

json::object user_reference(const api::object& pod) {
  return {{"resource", "pods"}, {"name", pod.name()}, {"uid", pod.uid()}};
}

std::vector<std::string_view> requests_used_by(corev1::pod pod, corev1::container container, const pod_claim& entry) {
  std::vector<std::string_view> out;
  if (entry.extended) {
    for (const auto mapping : pod.status().extended_resource_claim_status().request_mappings())
      if (mapping.container_name() == container.name()) out.push_back(mapping.request_name());
    return out;
  }
  for (const auto use : container.resources().claims())
    if (use.name() == entry.name) out.push_back(use.request());
  return out;
}

std::string_view pending_binding_condition(resourcev1::resource_claim claim) {
  for (const auto result : claim.status().allocation().devices().results())
    for (const auto condition : result.binding_conditions())
      if (!device_reports(claim, result, condition)) return condition;
  return {};
}

std::string_view failed_binding_condition(resourcev1::resource_claim claim) {
  for (const auto result : claim.status().allocation().devices().results())
    for (const auto condition : result.binding_failure_conditions())
      if (device_reports(claim, result, condition)) return condition;
  return {};
}

} // namespace troupe::policies::dra

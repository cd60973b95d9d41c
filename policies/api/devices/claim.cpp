#include "policies/api/devices/claim.hpp"
#include <fmt/format.h>

namespace troupe::policies::dra {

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
  return out;
}

bool has_claims(const api::object& pod) noexcept { return !corev1::pod_spec(pod.spec()).resource_claims().empty(); }

std::string foreign_claim(const api::object& pod, const pod_claim& entry, const api::object& claim) {
  const metav1::owner_reference owner = claim.controller_owner();
  if (entry.from_template.empty() || (owner && owner.uid() == pod.uid())) return {};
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

} // namespace troupe::policies::dra

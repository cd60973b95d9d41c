#include "policies/api/devices/claim.hpp"
#include "policies/api/list_at.hpp"
#include <fmt/format.h>

namespace troupe::policies::dra {

std::vector<pod_claim> claims_of(const json::object& pod) {
  std::vector<pod_claim> out;
  for (auto& entry : list_at(pod, {"spec", "resourceClaims"})) {
    pod_claim next{api::string_at(entry, {"name"}), api::string_at(entry, {"resourceClaimTemplateName"}),
                   api::string_at(entry, {"resourceClaimName"})};
    bool needed = true;
    for (auto& made : list_at(pod, {"status", "resourceClaimStatuses"})) {
      if (next.from_template.empty() || api::string_at(made, {"name"}) != next.name) continue;
      next.claim = api::string_at(made, {"resourceClaimName"});
      needed = !next.claim.empty();
    }
    if (needed) out.push_back(next);
  }
  return out;
}

bool has_claims(const api::object& pod) noexcept { return !list_at(pod.spec(), {"resourceClaims"}).empty(); }

std::string foreign_claim(const api::object& pod, const pod_claim& entry, const api::object& claim) {
  auto* owner = claim.controller_owner();
  if (entry.from_template.empty() || (owner && api::string_at(*owner, {"uid"}) == pod.uid())) return {};
  return fmt::format("ResourceClaim {} was not created for Pod {} (Pod is not owner)", claim.key().text(),
                     pod.key().text());
}

const json::object* allocation_of(const api::object& claim) noexcept {
  return api::object_at(claim.status(), {"allocation"});
}

const json::array& users_of(const api::object& claim) noexcept { return list_at(claim.status(), {"reservedFor"}); }

bool is_reserved_for(const api::object& claim, std::string_view uid) noexcept {
  for (auto& user : users_of(claim))
    if (api::string_at(user, {"uid"}) == uid) return true;
  return false;
}

json::object user_reference(const api::object& pod) {
  return {{"resource", "pods"}, {"name", pod.name()}, {"uid", pod.uid()}};
}

} // namespace troupe::policies::dra

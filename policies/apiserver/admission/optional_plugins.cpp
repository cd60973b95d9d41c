#include "policies/apiserver/admission/optional_plugins.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/admission/chain.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include <algorithm>
#include <set>

namespace troupe::policies::admission {

namespace {

constexpr std::string_view deny_external_ips_name = "DenyServiceExternalIPs";

std::set<std::string_view> external_ips_of(corev1::service service) {
  const auto ips = service.spec().external_ips();
  return {ips.begin(), ips.end()};
}

/// A Service may keep or drop the external IPs that it has, but it gets no new ones.
outcome deny_new_external_ips(const request& req) {
  if (!req.resource.group.empty() || req.resource.resource != "services" || !req.subresource.empty()) return {};
  if (std::ranges::includes(external_ips_of(req.old), external_ips_of(req.object))) return {};
  return refuse(req, "Use of external IPs is denied by admission control");
}

} // namespace

error_or<> check_enabled_plugin(std::string_view name) {
  // The first ones are stages of the API server. One step of the chain may stand for several plugins.
  std::string always_on = " ResourceQuota MutatingAdmissionWebhook ValidatingAdmissionWebhook MutatingAdmissionPolicy "
                          "ValidatingAdmissionPolicy ";
  for (auto& step : chain())
    always_on.append(step.name).append(" ");
  std::ranges::replace(always_on, ',', ' ');
  std::string word(" ");
  word.append(name).append(" ");
  if (name == deny_external_ips_name || (name != "and" && always_on.find(word) != std::string::npos)) return {};
  return failure(fmt::format("the admission plugin \"{}\" is not supported; the only optional plugin is {}", name,
                             deny_external_ips_name));
}

error_or<> check_disabled_plugin(std::string_view name) {
  if (std::ranges::find(chain(), name, &plugin::name) != chain().end()) return {};
  return failure(std::string("the admission plugin \"").append(name).append("\" cannot be disabled"));
}

api::result<void> check_optional(const std::vector<std::string>& enabled, const request& req) {
  const bool is_hardened = req.profile && req.profile->is_enabled();
  if (is_hardened || std::ranges::find(enabled, deny_external_ips_name) != enabled.end())
    return deny_new_external_ips(req);
  return {};
}

} // namespace troupe::policies::admission

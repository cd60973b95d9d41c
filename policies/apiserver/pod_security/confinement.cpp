#include "policies/api/label_syntax.hpp"
#include "policies/apiserver/pod_security/checks.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::pod_security {

namespace {

constexpr std::string_view app_armor_annotation = "container.apparmor.security.beta.kubernetes.io/";

/// Whether the profile turns confinement off. If so, adds its type to `types`.
bool unconfined(corev1::app_armor_profile profile, sorted_names& types) {
  if (!profile || profile.type() == "RuntimeDefault" || profile.type() == "Localhost") return false;
  types.emplace(profile.type());
  return true;
}

/// Annotations from before there was a field, as `key="value"`.
sorted_names unconfined_annotations(const subject& pod) {
  sorted_names out;
  for (const auto [key, value] : pod.metadata.annotations()) {
    if (!key.starts_with(app_armor_annotation)) continue;
    if (value.empty() || value == "runtime/default" || value.starts_with("localhost/")) continue;
    out.insert(fmt::format("{}={}", key, api::quote_string(value)));
  }
  return out;
}

/// What SELinux options are set that lead out of the confinement of containers.
struct selinux_options {
  sorted_names types;
  bool user = false, role = false;

  bool bad(corev1::se_linux_options options, int version) {
    const auto type = options.type();
    bool known = type.empty() || type == "container_t" || type == "container_init_t" || type == "container_kvm_t" ||
                 (type == "container_engine_t" && version >= 31);
    const bool sets_user = !options.user().empty(), sets_role = !options.role().empty();
    if (!known) types.emplace(type);
    user |= sets_user;
    role |= sets_role;
    return !known || sets_user || sets_role;
  }
  std::string text() const {
    names parts;
    if (!types.empty()) parts.push_back(counted("type", "types", names(types.begin(), types.end())));
    if (user) parts.emplace_back("user may not be set");
    if (role) parts.emplace_back("role may not be set");
    return fmt::format("{}", fmt::join(parts, "; "));
  }
};

verdict check_selinux(const subject& pod, int version) {
  selinux_options set;
  bool whole = set.bad(pod.spec.security_context().se_linux_options(), version);
  const auto containers = pod.containers_where(
      [&](corev1::container container) { return set.bad(container.security_context().se_linux_options(), version); });
  auto who = setters(whole, containers);
  if (who.empty()) return {};
  return violation{"seLinuxOptions",
                   fmt::format("{} set forbidden securityContext.seLinuxOptions: {}", who, set.text())};
}

} // namespace

verdict app_armor(const subject& pod) {
  sorted_names types;
  bool whole = unconfined(pod.spec.security_context().app_armor_profile(), types);
  const auto containers = pod.containers_where(
      [&](corev1::container container) { return unconfined(container.security_context().app_armor_profile(), types); });
  auto annotations = unconfined_annotations(pod);
  auto who = setters(whole, containers);
  if (!annotations.empty())
    who += fmt::format("{}{}", who.empty() ? "" : " and ", annotations.size() == 1 ? "annotation" : "annotations");
  if (who.empty()) return {};
  names values(types.begin(), types.end());
  values.insert(values.end(), annotations.begin(), annotations.end());
  return violation{values.size() == 1 ? "forbidden AppArmor profile" : "forbidden AppArmor profiles",
                   fmt::format("{} must not set AppArmor profile type to {}", who, in_quotes(values))};
}

verdict selinux(const subject& pod) { return check_selinux(pod, 0); }
verdict selinux_31(const subject& pod) { return check_selinux(pod, 31); }

} // namespace troupe::policies::pod_security

#include "policies/api/label_syntax.hpp"
#include "policies/apiserver/pod_security/checks.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::pod_security {

namespace {

constexpr std::string_view app_armor_annotation = "container.apparmor.security.beta.kubernetes.io/";

/// True if the holder sets an AppArmor profile that turns confinement off.
bool unconfined(const json::object& holder, names& types) {
  auto* profile = api::object_at(holder, {"securityContext", "appArmorProfile"});
  if (!profile) return false;
  auto type = api::string_at(*profile, {"type"});
  if (type == "RuntimeDefault" || type == "Localhost") return false;
  types.emplace_back(type);
  return true;
}

/// Annotations from before there was a field, as `key="value"`.
sorted_names unconfined_annotations(const subject& pod) {
  sorted_names out;
  auto* annotations = api::object_at(pod.metadata, {"annotations"});
  if (!annotations) return out;
  for (auto& entry : *annotations) {
    std::string_view key = entry.key(), value;
    if (auto* text = entry.value().if_string()) value = *text;
    if (!key.starts_with(app_armor_annotation)) continue;
    if (value.empty() || value == "runtime/default" || value.starts_with("localhost/")) continue;
    out.insert(fmt::format("{}={}", key, api::quoted(value)));
  }
  return out;
}

/// What SELinux options are set that lead out of the confinement of containers.
struct selinux_options {
  sorted_names types;
  bool user = false, role = false;

  bool bad(const json::object& holder, int version) {
    auto* options = api::object_at(holder, {"securityContext", "seLinuxOptions"});
    if (!options) return false;
    auto type = api::string_at(*options, {"type"});
    bool known = type.empty() || type == "container_t" || type == "container_init_t" || type == "container_kvm_t" ||
                 (type == "container_engine_t" && version >= 31);
    bool sets_user = !api::string_at(*options, {"user"}).empty(),
         sets_role = !api::string_at(*options, {"role"}).empty();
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
  bool whole = set.bad(pod.spec, version);
  names containers;
  pod.each_container([&](std::string_view name, const json::object& container) {
    if (set.bad(container, version)) containers.emplace_back(name);
  });
  auto who = setters(whole, containers);
  if (who.empty()) return {};
  return violation{"seLinuxOptions",
                   fmt::format("{} set forbidden securityContext.seLinuxOptions: {}", who, set.text())};
}

} // namespace

verdict app_armor(const subject& pod) {
  names types, containers;
  bool whole = unconfined(pod.spec, types);
  pod.each_container([&](std::string_view name, const json::object& container) {
    if (unconfined(container, types)) containers.emplace_back(name);
  });
  auto annotations = unconfined_annotations(pod);
  auto who = setters(whole, containers);
  if (!annotations.empty())
    who += fmt::format("{}{}", who.empty() ? "" : " and ", annotations.size() == 1 ? "annotation" : "annotations");
  if (who.empty()) return {};
  sorted_names distinct(types.begin(), types.end());
  names values(distinct.begin(), distinct.end());
  values.insert(values.end(), annotations.begin(), annotations.end());
  return violation{values.size() == 1 ? "forbidden AppArmor profile" : "forbidden AppArmor profiles",
                   fmt::format("{} must not set AppArmor profile type to {}", who, in_quotes(values))};
}

verdict selinux(const subject& pod) { return check_selinux(pod, 0); }
verdict selinux_31(const subject& pod) { return check_selinux(pod, 31); }

} // namespace troupe::policies::pod_security

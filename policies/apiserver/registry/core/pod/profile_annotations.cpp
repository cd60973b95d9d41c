#include "policies/apiserver/registry/core/pod/profile_annotations.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

constexpr std::string_view pod_seccomp_key = "seccomp.security.alpha.kubernetes.io/pod",
                           seccomp_prefix = "container.seccomp.security.alpha.kubernetes.io/",
                           app_armor_prefix = "container.apparmor.security.beta.kubernetes.io/",
                           localhost_prefix = "localhost/";

/// Returns the `type` of the profile that an annotation selects, or an empty string if it is invalid.
std::string_view profile_type(std::string_view kind, std::string_view annotation) {
  if (annotation == "unconfined") return "Unconfined";
  if (annotation == "runtime/default" || (kind == "seccomp" && annotation == "docker/default")) return "RuntimeDefault";
  return annotation.starts_with(localhost_prefix) ? "Localhost" : "";
}

void check_same_profile(report& out, const field_path& at, std::string_view kind,
                        std::optional<std::string_view> annotation, const json::object* field) {
  if (!annotation || !field) return;
  const auto type = api::string_at(*field, {"type"});
  if (type != profile_type(kind, *annotation))
    out.forbidden(at / "type", fmt::format("{} type in annotation and field must match", kind));
  else if (type == "Localhost" &&
           annotation->substr(localhost_prefix.size()) != api::string_at(*field, {"localhostProfile"}))
    out.forbidden(at / "localhostProfile", fmt::format("{} profile in annotation and field must match", kind));
}

void check_seccomp_annotation(report& out, const field_path& at, std::string_view value) {
  if (const auto type = profile_type("seccomp", value); type.empty())
    out.invalid(at, value, "must be a valid seccomp profile");
  else if (type == "Localhost")
    check_local_path(out, at, value.substr(localhost_prefix.size()));
}

} // namespace

void check_profile_annotations(report& out, const field_path& at, const field_path& pod_spec_at,
                               const json::object& pod) {
  const auto* found = api::object_at(pod, {"metadata", "annotations"});
  if (!found || out.updates()) return;
  const api::string_map annotations(found);
  const auto& spec = spec_of(pod);
  check_same_profile(out, pod_spec_at / "securityContext.seccompProfile", "seccomp", annotations.find(pod_seccomp_key),
                     api::object_at(spec, {"securityContext", "seccompProfile"}));
  std::unordered_set<std::string_view> names;
  for (const std::string_view list : {"initContainers", "containers", "ephemeralContainers"})
    for (const auto& [entry, container] : objects_in(pod_spec_at, spec, list)) {
      const auto name = api::string_at(container, {"name"});
      names.insert(name);
      check_same_profile(out, entry / "securityContext.seccompProfile", "seccomp",
                         annotations.find(fmt::format("{}{}", seccomp_prefix, name)),
                         api::object_at(container, {"securityContext", "seccompProfile"}));
      // An annotation overrides the pod's AppArmor profile, so it conflicts only with the container's.
      check_same_profile(out, entry / "securityContext.appArmorProfile", "apparmor",
                         annotations.find(fmt::format("{}{}", app_armor_prefix, name)),
                         api::object_at(container, {"securityContext", "appArmorProfile"}));
    }
  for (const auto [key, value] : annotations) {
    if (key == pod_seccomp_key || key.starts_with(seccomp_prefix)) check_seccomp_annotation(out, at / key, value);
    if (!key.starts_with(app_armor_prefix)) continue;
    if (const auto name = key.substr(app_armor_prefix.size()); !names.contains(name))
      out.invalid(at.key(key), name, "container not found");
    if (!value.empty() && profile_type("apparmor", value).empty())
      out.invalid(at.key(key), value, "invalid AppArmor profile name: " + shown(value));
  }
}

void check_changed_seccomp_annotations(report& out, const field_path& at, const json::object& annotations,
                                       const json::object& old) {
  const api::string_map now(&annotations), before(&old);
  for (const auto [key, value] : now)
    if ((key == pod_seccomp_key || key.starts_with(seccomp_prefix)) && before.find(key) != value)
      check_seccomp_annotation(out, at / key, value);
}

} // namespace troupe::policies::validation

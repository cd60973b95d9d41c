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

void check_same_profile(report& out, const corev1::seccomp_profile_field& field, std::string_view kind,
                        std::optional<std::string_view> annotation) {
  if (!annotation || !field) return;
  const auto type = field.type();
  if (*type != profile_type(kind, *annotation))
    out.forbidden(type, fmt::format("{} type in annotation and field must match", kind));
  else if (type == "Localhost" && annotation->substr(localhost_prefix.size()) != *field.localhost_profile())
    out.forbidden(field.localhost_profile(), fmt::format("{} profile in annotation and field must match", kind));
}

void check_seccomp_annotation(report& out, const field_path& at, std::string_view value) {
  if (const auto type = profile_type("seccomp", value); type.empty())
    out.invalid(at, value, "must be a valid seccomp profile");
  else if (type == "Localhost")
    check_local_path(out, at, value.substr(localhost_prefix.size()));
}

} // namespace

void check_profile_annotations(report& out, const field_path& at, const corev1::pod_template_spec_field& pod) {
  const auto found = pod.metadata().annotations();
  if (!found || out.updates()) return;
  const api::string_map annotations(found.if_object());
  const auto spec = pod.spec();
  check_same_profile(out, spec.security_context().seccomp_profile(), "seccomp", annotations.find(pod_seccomp_key));
  std::unordered_set<std::string_view> names;
  for (const auto& list : container_lists(spec))
    for (const auto& container : list) {
      const auto name = *container.name();
      names.insert(name);
      check_same_profile(out, container.security_context().seccomp_profile(), "seccomp",
                         annotations.find(fmt::format("{}{}", seccomp_prefix, name)));
      // An annotation overrides the pod's AppArmor profile, so it conflicts only with the container's.
      check_same_profile(out,
                         field_cast<corev1::seccomp_profile_field>(container.security_context().app_armor_profile()),
                         "apparmor", annotations.find(fmt::format("{}{}", app_armor_prefix, name)));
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

#include "policies/api/label_syntax.hpp"
#include "policies/api/pod.hpp"
#include "policies/apiserver/pod_security/checks.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::pod_security {

namespace {

constexpr std::string_view pod_annotation = "seccomp.security.alpha.kubernetes.io/pod",
                           container_annotation = "container.seccomp.security.alpha.kubernetes.io/";

/// Who sets which profiles, and who none.
struct profiles {
  bool pod_bad = false, pod_good = false;
  names bad, unset;
  sorted_names types;

  explicit profiles(const subject& pod) {
    if (const auto profile = pod.spec.security_context().seccomp_profile()) {
      pod_good = confines(profile.type());
      pod_bad = !pod_good;
    }
    bad = pod.containers_where([&](corev1::container container) {
      const auto profile = container.security_context().seccomp_profile();
      if (!profile) unset.emplace_back(container.name());
      return profile && !confines(profile.type());
    });
  }
  /// Records the type if it does not confine.
  bool confines(std::string_view type) {
    if (type == "RuntimeDefault" || type == "Localhost") return true;
    types.emplace(type);
    return false;
  }
  verdict refuse_bad() const {
    auto who = setters(pod_bad, bad);
    if (who.empty()) return {};
    return violation{"seccompProfile",
                     fmt::format("{} must not set securityContext.seccompProfile.type to {}", who, in_quotes(types))};
  }
};

} // namespace

verdict seccomp_annotations(const subject& pod) {
  const auto annotations = pod.metadata.annotations();
  if (annotations.empty()) return {};
  sorted_names forbidden;
  auto look_at = [&](const std::string& key) {
    if (!annotations.contains(key)) return;
    const auto profile = annotations[key];
    if (profile == "runtime/default" || profile == "docker/default" || profile.starts_with("localhost/")) return;
    forbidden.insert(fmt::format("{}={}", key, api::quote_string(profile)));
  };
  look_at(std::string(pod_annotation));
  for (const auto container : api::all_containers(pod.spec))
    look_at(fmt::format("{}{}", container_annotation, container.name()));
  if (forbidden.empty()) return {};
  return violation{
      "seccompProfile",
      fmt::format("forbidden {} {}", forbidden.size() == 1 ? "annotation" : "annotations", fmt::join(forbidden, ", "))};
}

verdict baseline_seccomp(const subject& pod) { return profiles(pod).refuse_bad(); }

verdict restricted_seccomp(const subject& pod) {
  profiles set(pod);
  if (auto bad = set.refuse_bad()) return bad;
  if (set.pod_good || set.unset.empty()) return {};
  return violation{"seccompProfile",
                   fmt::format("pod or {} must set securityContext.seccompProfile.type to \"RuntimeDefault\" or "
                               "\"Localhost\"",
                               counted("container", "containers", set.unset))};
}

verdict restricted_seccomp_25(const subject& pod) { return pod.of_windows() ? verdict{} : restricted_seccomp(pod); }

} // namespace troupe::policies::pod_security

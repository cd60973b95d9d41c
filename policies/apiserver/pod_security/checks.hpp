#pragma once
#include "policies/api/views/core_v1.hpp"
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::pod_security {

// What the checks share: the pod they look at, and how they say what is wrong.

namespace json = api::json;

/// A pod, or the template of one.
struct subject {
  metav1::object_meta metadata;
  corev1::pod_spec spec;

  [[nodiscard]] bool of_windows() const { return spec.os().name() == "windows"; }
  /// Whether the pod has its own user namespace.
  [[nodiscard]] bool own_users() const { return !spec.host_users().value_or(true); }
  /// Returns the names of the init, regular and ephemeral containers that satisfy `predicate`, in that order.
  template <class Predicate> std::vector<std::string> containers_where(Predicate predicate) const {
    std::vector<std::string> found;
    for (const auto* list :
         {&spec.init_containers().document(), &spec.containers().document(), &spec.ephemeral_containers().document()})
      for (const corev1::container container : *list)
        if (container && predicate(container)) found.emplace_back(container.name());
    return found;
  }
};

/// Why a check forbids a pod: the reason alone where many pods are summed up, with the detail for a single one.
struct violation {
  std::string reason, detail;
};
using verdict = std::optional<violation>;

using names = std::vector<std::string>;
using sorted_names = std::set<std::string>;

/// `"a", "b"`.
[[nodiscard]] std::string in_quotes(const names& list);
[[nodiscard]] std::string in_quotes(const sorted_names& list);
/// `container "a"`, `containers "a", "b"`.
[[nodiscard]] std::string counted(std::string_view one, std::string_view many, const names& list);
/// Who set something: `pod`, `container "a"`, `pod and containers "a", "b"`; empty for nobody.
[[nodiscard]] std::string setters(bool pod, const names& containers);

// The checks of the standards, each named as Kubernetes names it; a number at the end is the minor version that
// brought it in that form (see evaluate.cpp).

[[nodiscard]] verdict host_namespaces(const subject& pod);
[[nodiscard]] verdict host_ports(const subject& pod);
[[nodiscard]] verdict host_probes(const subject& pod);
[[nodiscard]] verdict windows_host_process(const subject& pod);

[[nodiscard]] verdict host_path_volumes(const subject& pod);
[[nodiscard]] verdict restricted_volumes(const subject& pod);

[[nodiscard]] verdict privileged(const subject& pod);
[[nodiscard]] verdict privilege_escalation(const subject& pod);
[[nodiscard]] verdict privilege_escalation_25(const subject& pod);
[[nodiscard]] verdict baseline_capabilities(const subject& pod);
[[nodiscard]] verdict restricted_capabilities(const subject& pod);
[[nodiscard]] verdict restricted_capabilities_25(const subject& pod);

[[nodiscard]] verdict run_as_non_root(const subject& pod);
[[nodiscard]] verdict run_as_non_root_35(const subject& pod);
[[nodiscard]] verdict run_as_user(const subject& pod);
[[nodiscard]] verdict run_as_user_35(const subject& pod);

[[nodiscard]] verdict proc_mount(const subject& pod);
[[nodiscard]] verdict proc_mount_35(const subject& pod);
[[nodiscard]] verdict sysctls(const subject& pod);
[[nodiscard]] verdict sysctls_27(const subject& pod);
[[nodiscard]] verdict sysctls_29(const subject& pod);
[[nodiscard]] verdict sysctls_32(const subject& pod);

[[nodiscard]] verdict app_armor(const subject& pod);
[[nodiscard]] verdict selinux(const subject& pod);
[[nodiscard]] verdict selinux_31(const subject& pod);

[[nodiscard]] verdict seccomp_annotations(const subject& pod);
[[nodiscard]] verdict baseline_seccomp(const subject& pod);
[[nodiscard]] verdict restricted_seccomp(const subject& pod);
[[nodiscard]] verdict restricted_seccomp_25(const subject& pod);

} // namespace troupe::policies::pod_security

#include "policies/apiserver/pod_security/evaluate.hpp"
#include "policies/apiserver/pod_security/checks.hpp"
#include <algorithm>
#include <span>

namespace troupe::policies::pod_security {

namespace {

/// A check from that minor version on, until its next form.
struct form {
  int since;
  verdict (*judge)(const subject&);
};

struct check {
  std::string_view id;
  std::span<const form> forms; ///< by version
  std::string_view replaces;   ///< the check of "baseline" that this one makes unnecessary

  const form* at(int version) const {
    const form* out = nullptr;
    for (auto& f : forms)
      if (f.since <= version) out = &f;
    return out;
  }
};

constexpr form app_armor_forms[] = {{0, app_armor}};
constexpr form baseline_capability_forms[] = {{0, baseline_capabilities}};
constexpr form host_namespace_forms[] = {{0, host_namespaces}};
constexpr form host_path_forms[] = {{0, host_path_volumes}};
constexpr form host_port_forms[] = {{0, host_ports}};
constexpr form host_probe_forms[] = {{34, host_probes}};
constexpr form privileged_forms[] = {{0, privileged}};
constexpr form baseline_proc_mount_forms[] = {{0, proc_mount}, {35, proc_mount_35}};
constexpr form selinux_forms[] = {{0, selinux}, {31, selinux_31}};
constexpr form baseline_seccomp_forms[] = {{0, seccomp_annotations}, {19, baseline_seccomp}};
constexpr form sysctl_forms[] = {{0, sysctls}, {27, sysctls_27}, {29, sysctls_29}, {32, sysctls_32}};
constexpr form windows_forms[] = {{0, windows_host_process}};

constexpr form escalation_forms[] = {{8, privilege_escalation}, {25, privilege_escalation_25}};
constexpr form restricted_capability_forms[] = {{22, restricted_capabilities}, {25, restricted_capabilities_25}};
constexpr form restricted_proc_mount_forms[] = {{35, proc_mount}};
constexpr form volume_forms[] = {{0, restricted_volumes}};
constexpr form non_root_forms[] = {{0, run_as_non_root}, {35, run_as_non_root_35}};
constexpr form user_forms[] = {{23, run_as_user}, {35, run_as_user_35}};
constexpr form restricted_seccomp_forms[] = {{19, restricted_seccomp}, {25, restricted_seccomp_25}};

/// Both lists are sorted by Kubernetes' names for the checks: texts list violations in this order.
constexpr check baseline_checks[] = {{"appArmorProfile", app_armor_forms, {}},
                                     {"capabilities_baseline", baseline_capability_forms, {}},
                                     {"hostNamespaces", host_namespace_forms, {}},
                                     {"hostPathVolumes", host_path_forms, {}},
                                     {"hostPorts", host_port_forms, {}},
                                     {"hostProbesAndHostLifecycle", host_probe_forms, {}},
                                     {"privileged", privileged_forms, {}},
                                     {"procMount", baseline_proc_mount_forms, {}},
                                     {"seLinuxOptions", selinux_forms, {}},
                                     {"seccompProfile_baseline", baseline_seccomp_forms, {}},
                                     {"sysctls", sysctl_forms, {}},
                                     {"windowsHostProcess", windows_forms, {}}};
constexpr check restricted_checks[] = {
    {"allowPrivilegeEscalation", escalation_forms, {}},
    {"capabilities_restricted", restricted_capability_forms, "capabilities_baseline"},
    {"procMount_restricted", restricted_proc_mount_forms, "procMount"},
    {"restrictedVolumes", volume_forms, "hostPathVolumes"},
    {"runAsNonRoot", non_root_forms, {}},
    {"runAsUser", user_forms, {}},
    {"seccompProfile_restricted", restricted_seccomp_forms, "seccompProfile_baseline"}};

bool replaced(const check& c, int version) {
  return std::any_of(std::begin(restricted_checks), std::end(restricted_checks),
                     [&](auto& strict) { return strict.replaces == c.id && strict.at(version); });
}

std::string joined(const std::vector<violation>& found, bool detailed) {
  std::string out;
  for (auto& v : found) {
    if (!out.empty()) out += ", ";
    out += v.reason;
    if (detailed && !v.detail.empty()) out += " (" + v.detail + ")";
  }
  return out;
}

} // namespace

std::vector<violation> evaluate(const standard& by, const subject& pod) {
  std::vector<violation> out;
  if (by.what == level::privileged) return out;
  auto run = [&](const check& c) {
    if (auto* f = c.at(by.version))
      if (auto found = f->judge(pod)) out.push_back(std::move(*found));
  };
  const bool strict = by.what == level::restricted;
  for (auto& c : baseline_checks)
    if (!strict || !replaced(c, by.version)) run(c);
  if (strict)
    for (auto& c : restricted_checks)
      run(c);
  return out;
}

std::string details_of(const std::vector<violation>& found) { return joined(found, true); }
std::string reasons_of(const std::vector<violation>& found) { return joined(found, false); }

} // namespace troupe::policies::pod_security

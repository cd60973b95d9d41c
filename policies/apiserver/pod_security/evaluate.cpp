#include "policies/apiserver/pod_security/evaluate.hpp"
#include "policies/apiserver/pod_security/checks.hpp"
#include <algorithm>

namespace troupe::policies::pod_security {

namespace {

/// A check from that minor version on, until its next form.
struct form {
  int since;
  verdict (*judge)(const subject&);
};

struct check {
  std::string_view id;
  form forms[4];                  ///< Sorted by version. Unused entries have no function.
  std::string_view replaces = {}; ///< the check of "baseline" that this one makes unnecessary

  const form* at(int version) const {
    const form* out = nullptr;
    for (auto& f : forms)
      if (f.judge && f.since <= version) out = &f;
    return out;
  }
};

/// Both lists are sorted by Kubernetes' names for the checks: texts list violations in this order.
constexpr check baseline_checks[] = {{"appArmorProfile", {{0, app_armor}}},
                                     {"capabilities_baseline", {{0, baseline_capabilities}}},
                                     {"hostNamespaces", {{0, host_namespaces}}},
                                     {"hostPathVolumes", {{0, host_path_volumes}}},
                                     {"hostPorts", {{0, host_ports}}},
                                     {"hostProbesAndHostLifecycle", {{34, host_probes}}},
                                     {"privileged", {{0, privileged}}},
                                     {"procMount", {{0, proc_mount}, {35, proc_mount_35}}},
                                     {"seLinuxOptions", {{0, selinux}, {31, selinux_31}}},
                                     {"seccompProfile_baseline", {{0, seccomp_annotations}, {19, baseline_seccomp}}},
                                     {"sysctls", {{0, sysctls}, {27, sysctls_27}, {29, sysctls_29}, {32, sysctls_32}}},
                                     {"windowsHostProcess", {{0, windows_host_process}}}};
constexpr check restricted_checks[] = {
    {"allowPrivilegeEscalation", {{8, privilege_escalation}, {25, privilege_escalation_25}}},
    {"capabilities_restricted",
     {{22, restricted_capabilities}, {25, restricted_capabilities_25}},
     "capabilities_baseline"},
    {"procMount_restricted", {{35, proc_mount}}, "procMount"},
    {"restrictedVolumes", {{0, restricted_volumes}}, "hostPathVolumes"},
    {"runAsNonRoot", {{0, run_as_non_root}, {35, run_as_non_root_35}}},
    {"runAsUser", {{23, run_as_user}, {35, run_as_user_35}}},
    {"seccompProfile_restricted", {{19, restricted_seccomp}, {25, restricted_seccomp_25}}, "seccompProfile_baseline"}};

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

#include "policies/apiserver/pod_security/evaluate.hpp"
#include "policies/apiserver/pod_security/checks.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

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

namespace {

constexpr std::size_t checked_max = 3000;

/// One pod of each controller goes first: the others are like it.
std::vector<const api::object*> by_importance(const std::vector<api::object_ptr>& pods) {
  std::vector<const api::object*> out, alike;
  std::set<std::string_view> controllers;
  for (auto& pod : pods) {
    auto* owner = pod->controller_owner();
    bool first = !owner || controllers.insert(api::string_at(*owner, {"uid"})).second;
    (first ? out : alike).push_back(pod.get());
  }
  out.insert(out.end(), alike.begin(), alike.end());
  return out;
}

struct offenders {
  std::string_view first; ///< by name
  std::size_t count = 0;

  std::string text(std::string_view reasons) const {
    if (count == 1) return fmt::format("{}: {}", first, reasons);
    return fmt::format("{} (and {} other {}): {}", first, count - 1, count == 2 ? "pod" : "pods", reasons);
  }
};

} // namespace

std::optional<standard> newly_enforced(const json::object& before, const json::object& after) {
  auto was = read_labels(before).asked.enforce, now = read_labels(after).asked.enforce;
  if (now == was || now.what == level::privileged) return {};
  if (now.version == was.version && now.what <= was.what) return {};
  return now;
}

std::vector<std::string> warn_of_existing(std::string_view ns, const standard& enforced,
                                          const std::vector<api::object_ptr>& pods) {
  auto ordered = by_importance(pods);
  std::vector<std::string> out;
  if (ordered.size() > checked_max) {
    out.push_back(fmt::format("new PodSecurity enforce level only checked against the first {} of {} existing pods",
                              checked_max, ordered.size()));
    ordered.resize(checked_max);
  }
  std::map<std::string, offenders> found;
  for (auto* pod : ordered) {
    auto violations = evaluate(enforced, {pod->metadata(), pod->spec()});
    if (violations.empty()) continue;
    auto& same = found[reasons_of(violations)];
    if (same.count++ == 0 || pod->name() < same.first) same.first = pod->name();
  }
  if (found.empty()) return out;
  out.push_back(fmt::format("existing pods in namespace \"{}\" violate the new PodSecurity enforce level \"{}\"", ns,
                            text_of(enforced)));
  std::vector<std::string> lines;
  for (auto& [reasons, who] : found)
    lines.push_back(who.text(reasons));
  std::sort(lines.begin(), lines.end());
  out.insert(out.end(), lines.begin(), lines.end());
  return out;
}

} // namespace troupe::policies::pod_security

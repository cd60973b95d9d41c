#include "policies/apiserver/pod_security/evaluate.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pod_security {
namespace {

/// It violates everything.
constexpr auto worst = R"({
  "hostPID": true, "volumes": [{"name": "v", "hostPath": {}}], "securityContext": {"sysctls": [{"name": "x"}]},
  "containers": [{"name": "a", "ports": [{"hostPort": 1}], "livenessProbe": {"tcpSocket": {"host": "h"}},
    "securityContext": {
      "privileged": true, "procMount": "Unmasked", "runAsUser": 0, "capabilities": {"add": ["BPF"]},
      "seLinuxOptions": {"type": "x"}, "seccompProfile": {"type": "Unconfined"},
      "appArmorProfile": {"type": "Unconfined"}, "windowsOptions": {"hostProcess": true}}}]})";

std::string reasons(const std::string& spec, level what, int version) {
  auto body = json::parse(spec).as_object();
  return reasons_of(evaluate({what, version}, {json::object(), body}));
}

TEST(evaluate_test, each_version_has_its_checks_in_the_order_of_their_names) {
  struct {
    level what;
    int version;
    std::string reasons;
  } table[] = {
      {level::privileged, latest, ""},
      {level::baseline, latest,
       "forbidden AppArmor profile, non-default capabilities, host namespaces, hostPath volumes, hostPort, probe or "
       "lifecycle host, privileged, procMount, seLinuxOptions, seccompProfile, forbidden sysctls, hostProcess"},
      {level::baseline, 33,
       "forbidden AppArmor profile, non-default capabilities, host namespaces, hostPath volumes, hostPort, privileged, "
       "procMount, seLinuxOptions, seccompProfile, forbidden sysctls, hostProcess"},
      {level::baseline, 18,
       "forbidden AppArmor profile, non-default capabilities, host namespaces, hostPath volumes, hostPort, privileged, "
       "procMount, seLinuxOptions, forbidden sysctls, hostProcess"},
      {level::restricted, 99,
       "forbidden AppArmor profile, host namespaces, hostPort, probe or lifecycle host, privileged, seLinuxOptions, "
       "forbidden sysctls, hostProcess, allowPrivilegeEscalation != false, unrestricted capabilities, procMount, "
       "restricted volume types, runAsNonRoot != true, runAsUser=0, seccompProfile"},
      {level::restricted, 22,
       "forbidden AppArmor profile, host namespaces, hostPort, privileged, procMount, seLinuxOptions, forbidden "
       "sysctls, hostProcess, allowPrivilegeEscalation != false, unrestricted capabilities, restricted volume types, "
       "runAsNonRoot != true, seccompProfile"},
      {level::restricted, 7,
       "forbidden AppArmor profile, non-default capabilities, host namespaces, hostPort, privileged, procMount, "
       "seLinuxOptions, forbidden sysctls, hostProcess, restricted volume types, runAsNonRoot != true"}};
  for (auto& line : table)
    EXPECT_EQ(reasons(worst, line.what, line.version), line.reasons) << text_of({line.what, line.version});
}

TEST(evaluate_test, what_restricted_asks_for_is_enough) {
  constexpr auto good = R"({"securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
    "containers": [{"name": "a", "securityContext": {"allowPrivilegeEscalation": false,
                                                     "capabilities": {"drop": ["ALL"]}}}]})";
  for (int version = 0; version <= 37; ++version)
    EXPECT_EQ(reasons(good, level::restricted, version), "") << version;
}

TEST(evaluate_test, proc_may_be_unmasked_for_own_users_in_baseline_only) {
  constexpr auto nested = R"({"hostUsers": false, "containers": [
      {"name": "a", "securityContext": {"procMount": "Unmasked", "allowPrivilegeEscalation": false,
                                        "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "Localhost"}}}]})";
  EXPECT_EQ(reasons(nested, level::baseline, 34), "procMount");
  EXPECT_EQ(reasons(nested, level::baseline, 35), "");
  EXPECT_EQ(reasons(nested, level::restricted, 35), "procMount");
}

TEST(evaluate_test, details_stand_behind_their_reasons) {
  std::vector<violation> found{{"a", "x, y"}, {"b", ""}, {"c", "z"}};
  EXPECT_EQ(details_of(found), "a (x, y), b, c (z)");
  EXPECT_EQ(reasons_of(found), "a, b, c");
}

} // namespace
} // namespace troupe::policies::pod_security

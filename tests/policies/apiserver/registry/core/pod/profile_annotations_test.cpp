#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

namespace {

constexpr auto app_armor_path = R"(metadata.annotations."container.apparmor.security.beta.kubernetes.io/c")",
               seccomp_path = R"(metadata.annotations."seccomp.security.alpha.kubernetes.io/pod")";

TEST(profile_annotations, need_a_valid_profile_and_container) {
  const std::string armor_error = "metadata.annotations[container.apparmor.security.beta.kubernetes.io/",
                    seccomp_error = "metadata.annotations.seccomp.security.alpha.kubernetes.io/pod: Invalid value: ";
  run_rules(
      "v1", "Pod", valid_pod,
      {{"valid", {{app_armor_path, R"("localhost/a")"}, {seccomp_path, R"("docker/default")"}}, {}},
       {"an unknown AppArmor profile",
        {{app_armor_path, R"("docker/default")"}},
        {armor_error + R"(c]: Invalid value: "docker/default": invalid AppArmor profile name: "docker/default")"}},
       {"an unknown container",
        {{R"(metadata.annotations."container.apparmor.security.beta.kubernetes.io/d")", R"("unconfined")"}},
        {armor_error + R"(d]: Invalid value: "d": container not found)"}},
       {"an unknown seccomp profile",
        {{seccomp_path, R"("x")"}},
        {seccomp_error + R"("x": must be a valid seccomp profile)"}},
       {"a path that leaves the directory",
        {{seccomp_path, R"("localhost/../x")"}},
        {seccomp_error + R"("../x": must not contain '..')"}}});
}

TEST(profile_annotations, must_match_the_fields) {
  run_rules(
      "v1", "Pod", valid_pod,
      {{"another type",
        {{app_armor_path, R"("unconfined")"},
         {"spec.containers[0].securityContext.appArmorProfile.type", R"("RuntimeDefault")"}},
        {"spec.containers[0].securityContext.appArmorProfile.type: Forbidden: apparmor type in annotation..."}},
       {"an override of the pod's AppArmor profile",
        {{app_armor_path, R"("unconfined")"}, {"spec.securityContext.appArmorProfile.type", R"("RuntimeDefault")"}},
        {}},
       {"another file",
        {{seccomp_path, R"("localhost/a")"},
         {"spec.securityContext.seccompProfile", R"({"type":"Localhost","localhostProfile":"b"})"}},
        {"spec.securityContext.seccompProfile.localhostProfile: Forbidden: seccomp profile in annotation..."}}});
}

TEST(profile_annotations, a_stored_pod_with_an_invalid_one_stays_writable) {
  auto stored = api::parse_or_empty(valid_pod);
  apply_change(stored, {seccomp_path, R"("x")"});
  run_update_rules("v1", "Pod", api::json::serialize(stored), {{"a label", {{"metadata.labels.a", R"("b")"}}, {}}});
}

} // namespace

} // namespace troupe::policies::validation

#include "tests/policies/apiserver/pod_security/pods.hpp"

namespace troupe::policies::pod_security {
namespace {

const std::string fine = R"({"seccompProfile":{"type":"RuntimeDefault"}})",
                  off = R"({"seccompProfile":{"type":"Unconfined"}})", of_pod = "\"securityContext\":";

TEST(seccomp_test, baseline_refuses_what_turns_it_off) {
  expect_all(baseline_seccomp,
             {{containers({"{}", fine}), ""},
              {containers({off}, of_pod + off), "seccompProfile: pod and container \"a\" must not set "
                                                "securityContext.seccompProfile.type to \"Unconfined\""}});
}

TEST(seccomp_test, restricted_asks_the_pod_or_each_container_for_a_profile) {
  expect_all(restricted_seccomp,
             {{containers({fine}), ""},
              {containers({"{}"}, of_pod + fine), ""},
              {containers({fine, "{}"}), "seccompProfile: pod or container \"b\" must set "
                                         "securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\""},
              {containers({off, "{}"}, of_pod + fine), "seccompProfile: container \"a\" must not set "
                                                       "securityContext.seccompProfile.type to \"Unconfined\""}});
  EXPECT_EQ(said(restricted_seccomp_25, containers({"{}"}, R"("os":{"name":"windows"})")), "");
  EXPECT_NE(said(restricted_seccomp_25, containers({"{}"})), "");
}

TEST(seccomp_test, annotations_of_old_policies) {
  const std::string whole = "seccomp.security.alpha.kubernetes.io/pod",
                    one = "container.seccomp.security.alpha.kubernetes.io/";
  expect_all(seccomp_annotations,
             {{containers({off}), ""},
              {containers({"{}"}), "", "{\"" + whole + "\":\"docker/default\",\"" + one + "z\":\"unconfined\"}"},
              {containers({"{}"}),
               "seccompProfile: forbidden annotations " + one + "a=\"unconfined\", " + whole + "=\"unconfined\"",
               "{\"" + whole + "\":\"unconfined\",\"" + one + "a\":\"unconfined\"}"}});
}

} // namespace
} // namespace troupe::policies::pod_security

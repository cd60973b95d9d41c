#include "tests/policies/apiserver/pod_security/pods.hpp"

namespace troupe::policies::pod_security {
namespace {

const std::string yes = R"({"runAsNonRoot":true})", no = R"({"runAsNonRoot":false})", root = R"({"runAsUser":0})";
const std::string own_users = R"("hostUsers":false)", in_pod = "\"securityContext\":";

TEST(identity_test, non_root_is_asked_of_the_pod_or_of_each_container) {
  expect_all(
      run_as_non_root,
      {{containers({yes, yes}), ""},
       {containers({"{}", yes}, in_pod + yes), ""},
       {containers({yes, "{}"}),
        "runAsNonRoot != true: pod or container \"b\" must set securityContext.runAsNonRoot=true"},
       {containers({no, "{}"}, in_pod + yes),
        "runAsNonRoot != true: container \"a\" must not set securityContext.runAsNonRoot=false"},
       {containers({no, no}, in_pod + no),
        "runAsNonRoot != true: pod and containers \"a\", \"b\" must not set securityContext.runAsNonRoot=false"},
       {containers({yes}, in_pod + no), "runAsNonRoot != true: pod must not set securityContext.runAsNonRoot=false"}});
}

TEST(identity_test, nobody_runs_as_root) {
  expect_all(run_as_user, {{containers({R"({"runAsUser":1000})", "{}"}), ""},
                           {containers({root}), "runAsUser=0: container \"a\" must not set runAsUser=0"},
                           {containers({root, "{}"}, in_pod + root),
                            "runAsUser=0: pod and container \"a\" must not set runAsUser=0"}});
}

TEST(identity_test, root_of_an_own_user_namespace_is_nobody_on_the_host) {
  EXPECT_NE(said(run_as_non_root, containers({"{}"}, own_users)), "");
  EXPECT_EQ(said(run_as_non_root_35, containers({"{}"}, own_users)), "");
  EXPECT_NE(said(run_as_non_root_35, containers({"{}"}, R"("hostUsers":true)")), "");
  EXPECT_NE(said(run_as_user, containers({root}, own_users)), "");
  EXPECT_EQ(said(run_as_user_35, containers({root}, own_users)), "");
  EXPECT_NE(said(run_as_user_35, containers({root})), "");
}

} // namespace
} // namespace troupe::policies::pod_security

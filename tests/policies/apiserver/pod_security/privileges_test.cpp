#include "tests/policies/apiserver/pod_security/pods.hpp"

namespace troupe::policies::pod_security {
namespace {

const std::string windows = R"("os":{"name":"windows"})";

TEST(privileges_test, privileged_containers) {
  expect_all(privileged, {{containers({"{}", R"({"privileged":false})"}), ""},
                          {containers({R"({"privileged":true})"}),
                           R"(privileged: container "a" must not set securityContext.privileged=true)"},
                          {R"({"ephemeralContainers":[{"name":"e","securityContext":{"privileged":true}}]})",
                           R"(privileged: container "e" must not set securityContext.privileged=true)"}});
}

TEST(privileges_test, escalation_has_to_be_turned_off) {
  expect_all(privilege_escalation, {{containers({R"({"allowPrivilegeEscalation":false})"}), ""},
                                    {containers({"{}", R"({"allowPrivilegeEscalation":true})"}),
                                     "allowPrivilegeEscalation != false: containers \"a\", \"b\" must set "
                                     "securityContext.allowPrivilegeEscalation=false"}});
  EXPECT_NE(said(privilege_escalation, containers({"{}"}, windows)), "");
  EXPECT_EQ(said(privilege_escalation_25, containers({"{}"}, windows)), "");
  EXPECT_NE(said(privilege_escalation_25, containers({"{}"})), "");
}

TEST(privileges_test, capabilities_of_baseline) {
  expect_all(baseline_capabilities,
             {{containers({R"({"capabilities":{"add":["CHOWN","SYS_CHROOT"]}})"}), ""},
              {containers({R"({"capabilities":{"add":["SYS_ADMIN","CHOWN"]}})", R"({"capabilities":{"add":["BPF"]}})"}),
               "non-default capabilities: containers \"a\", \"b\" must not include \"BPF\", \"SYS_ADMIN\" in "
               "securityContext.capabilities.add"}});
}

TEST(privileges_test, capabilities_of_restricted) {
  expect_all(restricted_capabilities,
             {{containers({R"({"capabilities":{"drop":["ALL"],"add":["NET_BIND_SERVICE"]}})"}), ""},
              {containers({"{}"}), "unrestricted capabilities: container \"a\" must set "
                                   "securityContext.capabilities.drop=[\"ALL\"]"},
              {containers({R"({"capabilities":{"drop":["CHOWN"],"add":["CHOWN"]}})"}),
               "unrestricted capabilities: container \"a\" must set securityContext.capabilities.drop=[\"ALL\"]; "
               "container \"a\" must not include \"CHOWN\" in securityContext.capabilities.add"}});
  EXPECT_EQ(said(restricted_capabilities_25, containers({"{}"}, windows)), "");
  EXPECT_NE(said(restricted_capabilities_25, containers({"{}"})), "");
}

} // namespace
} // namespace troupe::policies::pod_security

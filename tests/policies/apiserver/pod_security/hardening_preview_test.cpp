#include "policies/apiserver/pod_security/hardening_preview.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::pod_security {
namespace {

constexpr std::string_view compliant_pod =
    R"("securityContext":{"runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}},
  "containers":[{"name":"c","securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]}}}])";

std::string template_with(std::string_view pod) { return fmt::format(R"("template":{{"spec":{{{}}}}})", pod); }

struct hardening_preview_test : ::testing::Test {
  std::optional<api::json::object> admitted;
  hardening_preview preview{{}, {"hardened", {"exempt"}}, [this](auto, const auto&) { return admitted; }};
  std::string broken_kind;

  void admit(std::string_view pod) {
    admitted = api::json::parse(fmt::format(R"({{"spec":{{{}}}}})", pod)).as_object();
  }

  std::string check(std::string_view kind, std::string_view ns, std::string_view spec, std::string_view metadata = "") {
    const auto text =
        fmt::format(R"({{"metadata":{{"name":"a","namespace":"{}"{}}},"spec":{{{}}}}})", ns, metadata, spec);
    const auto broken = preview.check(kind, api::json::parse(text).as_object()).value_or(broken_object{});
    broken_kind = broken.kind;
    return broken.reason;
  }
};

TEST_F(hardening_preview_test, lists_each_workload_once_where_no_label_or_exemption_applies) {
  const std::string pod = R"("containers":[{"name":"c"}])", workload = R"("template":{"spec":{)" + pod + "}}";
  EXPECT_EQ(check("Namespace", "", "", R"(,"labels":{"pod-security.kubernetes.io/enforce":"privileged"})"), "");
  for (const auto* ns : {"a", "exempt", "kube-system"})
    EXPECT_EQ(check("Deployment", ns, workload), "") << ns;
  const auto reason = check("Deployment", "shop", workload);
  EXPECT_TRUE(reason.starts_with("new pods would be rejected: allowPrivilegeEscalation")) << reason;
  EXPECT_EQ(check("CronJob", "shop", R"("jobTemplate":{"spec":{)" + workload + "}}"), reason);
  EXPECT_EQ(check("Pod", "shop", pod), reason);
  EXPECT_EQ(check("Pod", "shop", pod, R"(,"ownerReferences":[{"kind":"DaemonSet","uid":"1"}])"), "");
  EXPECT_EQ(check("Job", "shop", workload), reason);
  EXPECT_EQ(check("ReplicaSet", "shop", workload, R"(,"ownerReferences":[{"kind":"Rollout"}])"), reason);
  EXPECT_EQ(check("ReplicaSet", "shop", workload, R"(,"ownerReferences":[{"kind":"Deployment","uid":"1"}])"), "");
}

TEST_F(hardening_preview_test, lists_external_addresses_even_in_exempt_namespaces) {
  EXPECT_NE(check("Service", "exempt", R"("externalIPs":["192.0.2.1"])"), "");
  EXPECT_EQ(check("Service", "exempt", R"("type":"ExternalName")"), "");
}

TEST_F(hardening_preview_test, the_admitted_pod_replaces_the_template) {
  admit(R"("hostPID":true,)" + std::string(compliant_pod));
  EXPECT_EQ(check("Deployment", "shop", template_with(compliant_pod)), "new pods would be rejected: host namespaces");
  admit(compliant_pod);
  EXPECT_EQ(check("Deployment", "shop", template_with(R"("containers":[{"name":"c"}])")), "");
}

TEST_F(hardening_preview_test, a_running_pod_is_reported_once_as_its_top_owner) {
  const auto* in_set = R"(,"ownerReferences":[{"kind":"ReplicaSet","uid":"2"}])";
  const std::string pod(compliant_pod);
  EXPECT_EQ(check("Deployment", "shop", template_with(pod), R"(,"uid":"1")"), "");
  EXPECT_EQ(check("ReplicaSet", "shop", "", R"(,"uid":"2","ownerReferences":[{"kind":"Deployment","uid":"1"}])"), "");
  EXPECT_EQ(check("Pod", "shop", R"("ephemeralContainers":[{"name":"debug"}],)" + pod, in_set), "");
  EXPECT_EQ(check("Pod", "shop", R"("hostPID":true,)" + pod, in_set),
            "a new pod like a would be rejected: host namespaces");
  EXPECT_EQ(broken_kind, "Deployment");
  EXPECT_EQ(check("Pod", "shop", R"("hostPID":true,)" + pod, in_set), "");
}

TEST_F(hardening_preview_test, only_the_effects_of_the_change_are_listed) {
  preview = {{"hardened", {"old"}}, {"hardened", {}}, [](auto, const auto&) { return std::nullopt; }};
  const auto workload = template_with(R"("containers":[{"name":"c"}])");
  EXPECT_EQ(check("Deployment", "shop", workload), "");
  EXPECT_NE(check("Deployment", "old", workload), "");
  EXPECT_EQ(check("Service", "old", R"("externalIPs":["192.0.2.1"])"), "");
}

} // namespace
} // namespace troupe::policies::pod_security

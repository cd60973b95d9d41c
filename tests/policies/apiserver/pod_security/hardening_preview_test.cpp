#include "policies/apiserver/pod_security/hardening_preview.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::pod_security {
namespace {

struct hardening_preview_test : ::testing::Test {
  hardening_preview preview{{"hardened", {"exempt"}}};

  std::string check(std::string_view kind, std::string_view ns, std::string_view spec, std::string_view metadata = "") {
    const auto text =
        fmt::format(R"({{"metadata":{{"name":"a","namespace":"{}"{}}},"spec":{{{}}}}})", ns, metadata, spec);
    return preview.check(kind, api::json::parse(text).as_object());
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
  EXPECT_EQ(check("Pod", "shop", pod, R"(,"ownerReferences":[{"kind":"DaemonSet"}])"), "");
  EXPECT_EQ(check("Job", "shop", workload), reason);
  EXPECT_EQ(check("ReplicaSet", "shop", workload, R"(,"ownerReferences":[{"kind":"Rollout"}])"), reason);
  EXPECT_EQ(check("ReplicaSet", "shop", workload, R"(,"ownerReferences":[{"kind":"Deployment"}])"), "");
}

TEST_F(hardening_preview_test, lists_external_addresses_even_in_exempt_namespaces) {
  EXPECT_NE(check("Service", "exempt", R"("externalIPs":["192.0.2.1"])"), "");
  EXPECT_EQ(check("Service", "exempt", R"("type":"ExternalName")"), "");
  const auto* rules = R"("rules":[{"host":"shop.test","http":{"paths":[{"backend":{"service":{"name":"a"}}}]}}])";
  EXPECT_EQ(check("Ingress", "exempt", rules), "requests for the ExternalName Service a would fail");
  const auto breaks = [&](const std::string& url) {
    const auto metadata = R"(,"annotations":{"nginx.ingress.kubernetes.io/auth-url":")" + url + "\"}";
    return !check("Ingress", "shop", rules, metadata).empty();
  };
  for (const auto* url : {"http://login.shop.svc:80/", "https://$host/login", "https://shop.test/login"})
    EXPECT_FALSE(breaks(url)) << url;
  for (const auto* url : {"http://login.other.svc/", "https://login.test/"})
    EXPECT_TRUE(breaks(url)) << url;
}

} // namespace
} // namespace troupe::policies::pod_security

#include "tests/policies/apiserver/warnings/said.hpp"

namespace troupe::policies::warnings {
namespace {

texts of_volume(std::string_view source) {
  return said_of_pod(R"({"volumes": [{"name": "v", )" + std::string(source) + "}]}");
}

TEST(volume_warnings, sources_that_nobody_serves_any_more) {
  EXPECT_EQ(of_volume(R"("gitRepo": {"repository": "x"})"),
            texts{"spec.volumes[0].gitRepo: deprecated in v1.11, and disabled by default in v1.33+"});
  EXPECT_EQ(of_volume(R"("rbd": {})"), texts{"spec.volumes[0].rbd: deprecated in v1.28, non-functional in v1.31+"});
  EXPECT_EQ(
      of_volume(R"("ephemeral": {"volumeClaimTemplate": {"spec": {"resources": {"requests": {"storage": "1m"}}}}})"),
      texts{"spec.volumes[0].ephemeral.volumeClaimTemplate.spec.resources.requests[storage]: fractional byte value "
            "\"1m\" is invalid, must be an integer"});
}

TEST(volume_warnings, files_that_hide_each_other) {
  EXPECT_EQ(
      of_volume(R"("configMap": {"name": "m", "items": [{"key": "a", "path": "x"}, {"key": "b", "path": "x/y"}]})"),
      texts{R"(volume "v" (ConfigMap "m"): overlapping paths: "x/y" with "x")"});
  EXPECT_EQ(of_volume(R"("projected": {"sources": [{"secret": {"name": "s", "items": [{"key": "a", "path": "x"}]}},
                         {"serviceAccountToken": {"path": "x/"}}, {}]})"),
            (texts{R"(volume "v" (Projected) has no sources provided)",
                   R"(volume "v" (Projected): overlapping paths: "x" (ServiceAccountToken) with "x" (Secret "s"))"}));
  EXPECT_EQ(
      of_volume(R"("secret": {"secretName": "s", "items": [{"key": "a", "path": "x"}, {"key": "b", "path": "xy"}]})"),
      texts{});
}

TEST(volume_warnings, the_token_volume_of_every_pod_is_fine) {
  EXPECT_EQ(of_volume(R"("projected": {"defaultMode": 420, "sources": [
    {"serviceAccountToken": {"expirationSeconds": 3607, "path": "token"}},
    {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}},
    {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace"}}]}}]})"),
            texts{});
}

} // namespace
} // namespace troupe::policies::warnings

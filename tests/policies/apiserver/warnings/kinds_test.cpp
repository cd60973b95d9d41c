#include "tests/policies/apiserver/warnings/said.hpp"

namespace troupe::policies::warnings {
namespace {

struct kind_case {
  std::string kind, body;
  texts expected;
};

TEST(kind_warnings, each_kind_has_its_own) {
  const std::string old_zone = "deprecated since v1.17; use \"topology.kubernetes.io/zone\" instead";
  for (
      const auto& c : std::vector<kind_case>{
          {"StatefulSet",
           R"({"spec": {"revisionHistoryLimit": -1, "volumeClaimTemplates": [{"spec": {"resources": {"requests": {"storage": "1m"}}}}]}})",
           {"spec.volumeClaimTemplates[0].resources.requests[storage]: fractional byte value \"1m\" is invalid, must "
            "be an integer",
            "spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is "
            "recommended"}},
          {"Job",
           R"({"metadata": {"name": "j"}, "spec": {"completionMode": "Indexed", "completions": 100001, "parallelism": 10001}})",
           {"spec: In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, "
            "Kubernetes might not be able to track completedIndexes when a big number of indexes fail"}},
          {"CronJob",
           R"({"metadata": {"name": "j"}, "spec": {"jobTemplate": {"spec": {"template": {"spec": {"terminationGracePeriodSeconds": -1}}}}}})",
           {"spec.jobTemplate.spec.template.spec.terminationGracePeriodSeconds: must be >= 0; negative values are "
            "invalid "
            "and will be treated as 1"}},
          {"PersistentVolumeClaim",
           R"({"metadata": {"annotations": {"volume.beta.kubernetes.io/storage-class": "x"}}, "spec": {}})",
           {"metadata.annotations[volume.beta.kubernetes.io/storage-class]: deprecated since v1.8; use "
            "\"storageClassName\" "
            "attribute instead"}},
          {"PersistentVolume",
           R"({"spec": {"persistentVolumeReclaimPolicy": "Recycle", "storageos": {}}})",
           {"spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended "
            "approach "
            "is to use dynamic provisioning.",
            "spec.storageOS: deprecated in v1.22, non-functional in v1.25+"}},
          {"Node",
           R"({"spec": {"externalID": "x", "podCIDRs": ["10.244.0.0/24"]}})",
           {"spec.externalID: this field is deprecated, and is unused by Kubernetes"}},
          {"RuntimeClass",
           R"({"scheduling": {"nodeSelector": {"failure-domain.beta.kubernetes.io/zone": "a"}}})",
           {"scheduling.nodeSelector: " + old_zone}},
          {"StorageClass",
           R"({"allowedTopologies": [{"matchLabelExpressions": [{"key": "failure-domain.beta.kubernetes.io/zone"}]}]})",
           {"allowedTopologies[0].matchLabelExpressions[0].key: " + old_zone}},
          {"CSIStorageCapacity",
           R"({"nodeTopology": {"matchLabels": {"failure-domain.beta.kubernetes.io/zone": "a"}}})",
           {"nodeTopology.matchLabels.failure-domain.beta.kubernetes.io/zone: " + old_zone}},
          {"ResourceQuota",
           R"({"spec": {"hard": {"cpu": "2", "limits.cpu": "1", "requests.memory": "1Gi", "limits.memory": "2Gi"}}})",
           {"ResourceQuota cpu (2) should be less than limits.cpu (1)"}},
          {"ServiceAccount",
           R"({"metadata": {"annotations": {"kubernetes.io/enforce-mountable-secrets": "true"}}})",
           {"metadata.annotations[kubernetes.io/enforce-mountable-secrets]: deprecated in v1.32+; prefer separate "
            "namespaces "
            "to isolate access to mounted secrets"}},
          {"Ingress",
           R"({"metadata": {"annotations": {"kubernetes.io/ingress.class": "nginx"}}, "spec": {}})",
           {"annotation \"kubernetes.io/ingress.class\" is deprecated, please use 'spec.ingressClassName' instead"}},
          {"ConfigMap", R"({"data": {}})", {}}})
    EXPECT_EQ(said(c.kind, c.body), c.expected) << c.kind;
}

TEST(kind_warnings, a_template_is_looked_at_again_only_when_the_specification_changes) {
  auto version = [](int generation) {
    return parsed(R"({"metadata": {"name": "web", "generation": )" + std::to_string(generation) +
                  R"(}, "spec": {"template": {"spec": {"terminationGracePeriodSeconds": -1}}}})");
  };
  const api::group_version_kind kind{"apps", "v1", "Deployment"};
  EXPECT_EQ(on_update(kind, "", version(2), version(1)).size(), 1u);
  EXPECT_EQ(on_update(kind, "", version(1), version(1)), texts{});
  EXPECT_EQ(on_update(kind, "scale", version(2), version(1)), texts{});
}

TEST(kind_warnings, pods_are_looked_at_once) {
  auto pod = parsed(R"({"metadata": {"name": "web"}, "spec": {"terminationGracePeriodSeconds": -1}})");
  EXPECT_EQ(on_create({"", "v1", "Pod"}, pod).size(), 1u);
  EXPECT_EQ(on_update({"", "v1", "Pod"}, "", pod, pod), texts{});
}

TEST(kind_warnings, the_type_itself_may_be_old) {
  EXPECT_EQ(on_use({"", "v1", "Endpoints"}),
            "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice");
  EXPECT_EQ(on_use({"", "v1", "Pod"}), "");
}

} // namespace
} // namespace troupe::policies::warnings

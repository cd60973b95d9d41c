#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include "policies/api/cli/portable.hpp"
#include "policies/api/cli/text.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

TEST(KubectlPortable, WhatAClusterMakesStaysBehind) {
  for (const auto* own : {"{kind: Pod, metadata: {ownerReferences: [{controller: true}]}}",
                          "{kind: Job, status: {conditions: [{type: Complete}]}}",
                          "{kind: Service, metadata: {name: kubernetes, namespace: default}}",
                          "{kind: ClusterRole, metadata: {name: 'kubeadm:x'}}"})
    EXPECT_NE(skip_reason(read_document(own)), "") << own;
  for (const auto* users : {"{kind: Pod}", "{kind: Service, metadata: {name: kubernetes, namespace: shop}}",
                            "{kind: Secret, metadata: {ownerReferences: [{kind: Database, controller: true}]}}",
                            "{kind: PersistentVolume}"})
    EXPECT_EQ(skip_reason(read_document(users)), "") << users;
  EXPECT_TRUE(is_cluster_state("nodes"));
  EXPECT_TRUE(is_cluster_state("storageversionmigrations.storagemigration.k8s.io"));
  EXPECT_FALSE(is_cluster_state("nodes.example.com"));
}

TEST(KubectlPortable, WhatAClusterAssignsIsTakenOut) {
  const std::pair<const char*, const char*> cases[] = {
      {"{kind: Service, metadata: {uid: u}, spec: {clusterIP: a, clusterIPs: [a]}, status: {}}",
       "{kind: Service, metadata: {}, spec: {}}"},
      {"{kind: Service, spec: {clusterIP: None}}", "{kind: Service, spec: {clusterIP: None}}"},
      {"{kind: PersistentVolumeClaim, metadata: {uid: u}, spec: {volumeName: pvc-u}}",
       "{kind: PersistentVolumeClaim, metadata: {}, spec: {}}"},
      {"{kind: PersistentVolumeClaim, spec: {volumeName: disk}}",
       "{kind: PersistentVolumeClaim, spec: {volumeName: disk}}"},
      {"{kind: Pod, spec: {nodeName: a, volumes: [{name: kube-api-access-x}, {name: b}]}}",
       "{kind: Pod, spec: {volumes: [{name: b}]}}"}};
  for (const auto& [before, after] : cases)
    EXPECT_EQ(portable(read_document(before)), read_document(after)) << before;
  EXPECT_LT(creation_rank("Namespace"), creation_rank("Secret"));
  EXPECT_LT(creation_rank("Secret"), creation_rank("Database"));
  EXPECT_LT(creation_rank("Database"), creation_rank("Deployment"));
  EXPECT_LT(creation_rank("Deployment"), creation_rank("ValidatingWebhookConfiguration"));
}

TEST(KubectlPortable, SecretsInKubeSystemBelongToTheUserUnlessK3sCreatedThem) {
  const auto is_kept = [](const std::string& metadata) {
    return belongs_to_user(read_document("{kind: Secret, metadata: {namespace: kube-system, " + metadata + "}}"));
  };
  EXPECT_TRUE(is_kept("name: sealed-secrets-key1"));
  EXPECT_TRUE(is_kept("labels: {owner: helm, name: reloader}"));
  EXPECT_FALSE(is_kept("labels: {owner: helm, name: traefik}"));
  EXPECT_FALSE(is_kept("name: k3s-serving"));
}

TEST(KubectlPortable, OnlyObjectsThatNeedNoActionAreRoutine) {
  const std::pair<const char*, bool> cases[] = {
      {"{kind: Pod, metadata: {ownerReferences: [{apiVersion: apps/v1, controller: true}]}}", true},
      {"{kind: Pod, metadata: {ownerReferences: [{apiVersion: example.com/v1, controller: true}]}}", false},
      {"{kind: DaemonSet, metadata: {labels: {svccontroller.k3s.cattle.io/svcname: web}}}", true},
      {"{kind: ServiceAccount, metadata: {name: job-controller}}", true},
      {"{kind: ServiceAccount, metadata: {name: my-controller, labels: {a: b}}}", false},
      {"{kind: ServiceAccount, metadata: {name: default}, automountServiceAccountToken: false}", false},
      {"{kind: Namespace, metadata: {name: default, labels: {kubernetes.io/metadata.name: default}}}", true},
      {"{kind: Namespace, metadata: {name: default, labels: {istio-injection: enabled}}}", false},
      {"{kind: Secret, type: kubernetes.io/service-account-token}", false}};
  for (const auto& [object, routine] : cases)
    EXPECT_EQ(routine_skip::includes(system_skip_reason(read_document(object))), routine) << object;
}

TEST(KubectlPortable, AnEditedCorefileIsReported) {
  auto config = read_document("{kind: ConfigMap, metadata: {name: coredns, annotations: "
                              "{objectset.rio.cattle.io/owner-gvk: k3s.cattle.io/v1}}}");
  place(config, "data.Corefile") = ".:53 {\n  cache 30 # Seconds\n  forward . /etc/resolv.conf\n}\n";
  EXPECT_EQ(skip_reason(config), routine_skip::distribution);
  place(config, "data.Corefile") = ".:53 {\n  forward . 192.0.2.1\n}\n";
  EXPECT_TRUE(has(skip_reason(config), "forward . 192.0.2.1"));
  erase(config, "metadata.annotations");
  EXPECT_TRUE(has(system_skip_reason(config), "forward . 192.0.2.1"));
}

TEST(KubectlPortable, ReplacementsOfBuiltInComponentsAreRecognized) {
  const auto replaced = [](const std::string& ns, const std::string& image) {
    return replaced_component(read_document("{metadata: {namespace: " + ns +
                                            "}, spec: {template: {spec: {containers: [{image: '" + image + "'}]}}}}"));
  };
  EXPECT_EQ(replaced("kube-system", "quay.io/cilium/cilium:v1@sha256:0"), "network");
  EXPECT_EQ(replaced("kube-system", "quay.io/cilium/hubble-ui:v1"), "");
  EXPECT_EQ(replaced("kube-system", "mirror.test:5000/kube-proxy"), "proxy");
  EXPECT_EQ(replaced("kube-system", "coredns/coredns:1"), "dns");
  EXPECT_EQ(replaced("lan", "coredns/coredns:1"), "");
  EXPECT_EQ(replaced_component(read_document("{kind: HelmChart, spec: {chart: cilium}}")), "network");
}

TEST(KubectlPortable, ChangedFieldsOmitWhatTheClusterAdds) {
  const auto wanted = read_document("{metadata: {uid: a}, spec: {list: [{a: 1}]}}");
  const auto present = read_document("{metadata: {uid: b, labels: {a: b}}, spec: {list: [{a: 2}], b: 1}, status: {}}");
  EXPECT_EQ(join(changed_fields(wanted, present, false), " "), "spec.list[0].a");
  EXPECT_EQ(join(changed_fields(wanted, present, true), " "), "spec.list[0].a spec.b");
  EXPECT_TRUE(changed_fields(present, present, true).empty());
}

} // namespace
} // namespace troupe::policies::kubectl

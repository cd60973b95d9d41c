#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include "policies/api/cli/portable.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

TEST(KubectlPortable, WhatAClusterMakesStaysBehind) {
  for (const auto* own : {"{kind: Pod, metadata: {ownerReferences: [{controller: true}]}}",
                          "{kind: Job, status: {conditions: [{type: Complete}]}}",
                          "{kind: Service, metadata: {name: kubernetes, namespace: default}}",
                          "{kind: ClusterRole, metadata: {name: 'kubeadm:x'}}"})
    EXPECT_TRUE(stays_behind(read_document(own))) << own;
  for (const auto* users :
       {"{kind: Pod}", "{kind: Service, metadata: {name: kubernetes, namespace: shop}}", "{kind: PersistentVolume}"})
    EXPECT_FALSE(stays_behind(read_document(users))) << users;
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
  EXPECT_LT(creation_rank("Deployment"), creation_rank("ValidatingWebhookConfiguration"));
}

} // namespace
} // namespace troupe::policies::kubectl

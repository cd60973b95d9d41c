#include "policies/api/cli/manifests.hpp"
#include "policies/api/cli/rbac_merge.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

rbac_merge merged_rbac(std::string_view existing, std::string_view wanted, bool remove_extra) {
  return merge_rbac(read_document(existing), read_document(wanted), remove_extra, [](view held, view other) {
    return held["rules"].value() == other["rules"].value() || !other["rules"] ? json::array()
                                                                              : other["rules"].value().as_array();
  });
}

TEST(KubectlRbacMerge, DefaultsAreNoDifference) {
  const auto* stored = "{kind: RoleBinding, roleRef: {apiGroup: rbac.authorization.k8s.io, name: a}, subjects: "
                       "[{kind: User, name: jo, apiGroup: rbac.authorization.k8s.io}]}";
  EXPECT_EQ(merged_rbac(stored, "{kind: RoleBinding, roleRef: {name: a}, subjects: [{kind: User, name: jo}]}", true)
                .operation,
            "");
  EXPECT_EQ(merged_rbac(stored, "{kind: RoleBinding, roleRef: {name: a}}", false).operation, "");
  EXPECT_EQ(merged_rbac(stored, "{kind: RoleBinding, roleRef: {name: a}}", true).removed.size(), 1U);
  EXPECT_EQ(merged_rbac(stored, "{kind: RoleBinding, roleRef: {name: b}}", false).operation, "recreate");
}

TEST(KubectlRbacMerge, KeepsAggregatedRulesAndExistingLabels) {
  const auto merge = merged_rbac(
      "{kind: ClusterRole, metadata: {labels: {a: old}}, rules: [x], aggregationRule: {clusterRoleSelectors: [p]}}",
      "{kind: ClusterRole, metadata: {labels: {a: new, b: new}}, aggregationRule: {clusterRoleSelectors: [q]}}", true);
  EXPECT_EQ(merge.operation, "update");
  EXPECT_EQ(merge.result, read_document("{kind: ClusterRole, metadata: {labels: {a: old, b: new}}, rules: [x], "
                                        "aggregationRule: {clusterRoleSelectors: [q]}}"));
}

} // namespace
} // namespace troupe::policies::kubectl

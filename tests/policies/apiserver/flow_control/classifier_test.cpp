#include "policies/apiserver/flow_control/dispatcher.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::flow_control {

TEST(flow_classifier, sorts_requests_as_kubernetes_does_before_the_cluster_has_its_objects) {
  const classifier rules({}, {}, 245);
  auto flow_of = [&](std::string user, std::string group, const std::string& resource, const std::string& path = {}) {
    return rules.classify({.who = {user, "", {group, "system:authenticated"}},
                           .verb = "get",
                           .api_group = resource == "leases" ? "coordination.k8s.io" : "",
                           .resource = resource,
                           .ns = "d",
                           .path = path});
  };
  EXPECT_TRUE(flow_of("root", "system:masters", "pods").rule->in.exempt);
  EXPECT_TRUE(flow_of("jane", "", "", "/readyz/ping").rule->in.exempt);
  EXPECT_EQ(flow_of("jane", "", "", "/readyzz").rule->in.name, "global-default");
  EXPECT_EQ(flow_of("system:node:a", "system:nodes", "leases").rule->in.name, "node-high");
  EXPECT_EQ(flow_of("system:serviceaccount:kube-system:a", "", "leases").rule->in.name, "leader-election");
  const auto account = flow_of("system:serviceaccount:kube-system2:a", "system:serviceaccounts", "leases");
  EXPECT_EQ(account.rule->in.name, "workload-low");
  EXPECT_EQ(account.rule->in.seats, 100);
  EXPECT_EQ(account.rule->in.lendable, 90);
  EXPECT_EQ(flow_of("jane", "", "pods").hash, flow_of("jane", "", "secrets").hash);
  EXPECT_NE(flow_of("jane", "", "pods").hash, flow_of("joe", "", "pods").hash);
}

} // namespace troupe::policies::flow_control

#include "policies/scheduler/plugins/plugins.hpp"
#include "tests/policies/scheduler/builders.hpp"

namespace troupe::policies::scheduling {

TEST(node_declared_features_test, a_pod_waits_until_a_node_declares_its_feature) {
  const auto p = node_declared_features::make();
  const auto waiting = pod("p", R"({"containers":[{"restartPolicyRules":[{"action":"RestartAllContainers"}]}]})");
  node_info before("n"), after("n");
  before.set_object(api::object::parse(R"({"metadata":{"name":"n"}})"));
  after.set_object(api::object::parse(
      R"({"metadata":{"name":"n"},"status":{"declaredFeatures":["RestartAllContainersOnContainerExits"]}})"));
  EXPECT_TRUE(filtered(p, *pod("plain"), before).ok());
  EXPECT_EQ(reason(filtered(p, *waiting, before)), "node(s) didn't match Pod's required features");
  EXPECT_TRUE(filtered(p, *waiting, after).ok());
  EXPECT_FALSE(before.offers_the_same(after));
  EXPECT_TRUE(p.hint(*waiting, {cluster_event::kind::node_updated, &before, &after}));
  EXPECT_FALSE(p.hint(*waiting, {cluster_event::kind::node_updated, &after, &before}));
}

} // namespace troupe::policies::scheduling

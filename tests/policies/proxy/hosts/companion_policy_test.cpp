#include "policies/proxy/hosts/companion_policy.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::traffic {
namespace {

TEST(companion_policy, follows_the_selector_of_its_source_and_does_not_outlive_it) {
  constexpr companion_kind kind{"example.com/companion", "companion-", "a component"};
  controllers::world cluster;
  const auto reconcile = [&] {
    for (const auto& key : cluster.keys(network_policies_type))
      cluster.run(plan_companion(kind, cluster.table(network_policies_type), key, [](auto&, auto) { return true; }));
  };
  const auto put_source = [&](const std::string& app) {
    cluster.put(network_policies_type,
                controllers::document("{'metadata':{'name':'p','namespace':'n','uid':'u'},'spec':{'podSelector':"
                                      "{'matchLabels':{'app':'" +
                                      app + "'}}}}"));
  };
  for (const std::string app : {"web", "db"}) {
    put_source(app);
    reconcile();
    const auto companion = cluster.table(network_policies_type).find({"n", "companion-u"});
    ASSERT_TRUE(companion);
    EXPECT_EQ(api::string_at(companion->spec(), {"podSelector", "matchLabels", "app"}), app);
    EXPECT_EQ(kind.source_of(*companion), (api::object_key{"n", "p"}));
  }
  cluster.remove(network_policies_type, {"n", "p"});
  reconcile();
  EXPECT_TRUE(cluster.table(network_policies_type).empty());
}

} // namespace
} // namespace troupe::policies::traffic

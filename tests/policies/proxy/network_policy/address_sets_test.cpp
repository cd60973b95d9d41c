#include "objects.hpp"
#include "policies/proxy/network_policy/planner.hpp"

namespace troupe::policies::network_policy {
namespace {

change news_of(address_sets& sets) {
  change out;
  sets.take(out, false);
  return out;
}

TEST(address_sets, an_address_stays_until_its_last_pod_is_gone) {
  address_sets sets;
  auto id = sets.use({{.ns = "shop"}});
  EXPECT_EQ(sets.use({{.ns = "shop"}}), id);
  const std::vector<element> one{{ip("10.0.0.1"), 0}};
  sets.put_peer({"shop", "old"}, pod("shop", "old", "web", "10.0.0.1"));
  sets.put_peer({"shop", "new"}, pod("shop", "new", "web", "10.0.0.1"));
  EXPECT_EQ(news_of(sets).added[id], one);
  sets.put_peer({"shop", "old"}, nullptr);
  EXPECT_TRUE(news_of(sets).empty());
  sets.put_peer({"shop", "new"}, nullptr);
  EXPECT_EQ(news_of(sets).removed[id], one);
}

TEST(address_sets, a_namespace_that_is_not_known_yet_matches_no_selector) {
  address_sets sets;
  auto id = sets.use({{.namespaces = *api::label_selector::parse("team!=red")}});
  sets.put_peer({"lab", "a"}, pod("lab", "a", "web", "10.0.0.1"));
  EXPECT_TRUE(news_of(sets).empty());
  sets.put_namespace({"", "lab"}, team_namespace("lab", "blue"));
  EXPECT_EQ(news_of(sets).added[id].size(), 1u);
}

} // namespace
} // namespace troupe::policies::network_policy

#include "policies/controller_manager/node/node_ttl.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

TEST(node_ttl, the_time_grows_with_the_cluster_and_does_not_flap) {
  cache_time t;
  std::vector<std::int64_t> seconds;
  for (std::size_t nodes : {1, 100, 101, 95, 89, 501, 460, 449, 1001, 2001, 1900, 1799, 10'000, 3})
    seconds.push_back(t.seconds(nodes));
  EXPECT_EQ(seconds, (std::vector<std::int64_t>{0, 0, 15, 15, 0, 30, 30, 15, 60, 300, 300, 60, 300, 0}));
}

TEST(node_ttl, each_node_has_it_as_an_annotation) {
  const api::group_resource nodes{"", "nodes"};
  world w;
  cache_time t;
  for (int i = 0; i < 101; ++i)
    w.put(nodes, document(fmt::format("{{'metadata':{{'name':'n{}'}}}}", i)));
  w.run(plan_node_ttl(w.table(nodes), {"", "n7"}, t));
  auto node = w.table(nodes).find({"", "n7"});
  EXPECT_EQ(api::string_at(node->annotations(), {"node.alpha.kubernetes.io/ttl"}), "15");
  EXPECT_TRUE(plan_node_ttl(w.table(nodes), {"", "n7"}, t).idle());
  EXPECT_TRUE(plan_node_ttl(w.table(nodes), {"", "gone"}, t).idle());
}

} // namespace

} // namespace troupe::policies::controllers

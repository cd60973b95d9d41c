#include "policies/controller_manager/node/node_eviction.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

TEST(zone_state, goes_by_the_share_of_lost_nodes) {
  using enum zone_state;
  struct {
    std::size_t nodes, unhealthy;
    zone_state state;
    double rate;
  } cases[] = {
      {5, 0, normal, 0.1},           {1, 1, fully_disrupted, 0.1},     {2, 1, normal, 0.1},
      {3, 2, normal, 0.1},           {4, 3, partly_disrupted, 0},      {6, 3, normal, 0.1},
      {50, 28, partly_disrupted, 0}, {51, 29, partly_disrupted, 0.01}, {51, 51, fully_disrupted, 0.1},
      {0, 0, normal, 0.1},
  };
  for (auto& c : cases) {
    zone_census zone{c.nodes, c.unhealthy};
    EXPECT_EQ(judge_zone(zone, {}), c.state) << c.unhealthy << " of " << c.nodes;
    EXPECT_EQ(eviction_rate(zone, c.state, {}), c.rate) << c.unhealthy << " of " << c.nodes;
  }
}

TEST(zone_state, zones_go_by_the_labels) {
  auto zone = [](std::string_view labels) {
    return zone_of(*object("{'metadata':{'name':'k','labels':{" + std::string(labels) + "}}}"));
  };
  EXPECT_EQ(zone(""), "");
  EXPECT_EQ(zone("'topology.kubernetes.io/region':'west','topology.kubernetes.io/zone':'a'"), "west/a");
  EXPECT_EQ(zone("'topology.kubernetes.io/zone':'a'"), "/a");
  EXPECT_EQ(zone("'failure-domain.beta.kubernetes.io/zone':'a'"), "/a");
}

} // namespace
} // namespace troupe::policies::controllers

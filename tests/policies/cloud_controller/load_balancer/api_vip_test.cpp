#include "policies/cloud_controller/load_balancer/announcements.hpp"
#include <gtest/gtest.h>
#include <set>

namespace troupe::policies::load_balancer {

TEST(api_vip, ranks_only_the_api_servers) {
  std::vector<cluster::node_record> members{{.id = 1, .name = "a", .control_plane = true},
                                            {.id = 2, .name = "worker", .worker = true}};
  EXPECT_TRUE(vip_candidacy(members, "id", "a", {}).alone);
  EXPECT_FALSE(vip_candidacy({}, "id", "a", {}).alone) << "the members are not known yet";
  members.push_back({.id = 3, .name = "b", .control_plane = true});
  members.push_back({.id = 4, .name = "c", .control_plane = true});
  std::set<std::optional<std::size_t>> ranks;
  for (const auto* node : {"a", "b", "c"})
    ranks.insert(vip_candidacy(members, "id", node, {}).rank);
  EXPECT_EQ(ranks, (std::set<std::optional<std::size_t>>{0, 1, 2}));
}

} // namespace troupe::policies::load_balancer

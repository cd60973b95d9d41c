#include "policies/cluster/roster_updates.hpp"
#include <functional>
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(roster_updates, only_changes_of_other_workers_can_wait) {
  using ids = std::set<std::uint64_t>;
  const auto recipients = [](const std::function<void(std::vector<node_record>&)>& change) {
    std::vector<node_record> before(3);
    for (std::size_t i = 0; i < before.size(); ++i)
      before[i].id = i + 1;
    before[0].control_plane = true;
    auto after = before;
    change(after);
    return urgent_recipients(before, after);
  };
  EXPECT_EQ(recipients([](auto& nodes) { nodes.emplace_back().id = 4; }), (ids{1, 4}));
  EXPECT_EQ(recipients([](auto& nodes) { nodes[1].version = "new"; }), (ids{1, 2}));
  EXPECT_EQ(recipients([](auto& nodes) { nodes[1].removed = true; }), (ids{1, 2, 3}));
  EXPECT_EQ(recipients([](auto& nodes) { nodes[0].settings_stamp = 1; }), (ids{1, 2, 3}));
  EXPECT_EQ(recipients([](auto& nodes) { nodes[0].control_plane = false; }), (ids{1, 2, 3}));
  EXPECT_EQ(recipients([](auto& nodes) { nodes.pop_back(); }), (ids{1, 2}));
}

TEST(roster_updates, the_interval_grows_with_the_cluster_up_to_a_limit) {
  EXPECT_EQ(roster_update_interval(9).count(), 0);
  EXPECT_EQ(roster_update_interval(20).count(), 400);
  EXPECT_EQ(roster_update_interval(5000).count(), 5000);
}

} // namespace
} // namespace troupe::policies::cluster

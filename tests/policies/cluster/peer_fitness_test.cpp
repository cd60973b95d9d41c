#include "policies/cluster/peer_fitness.hpp"
#include "policies/cluster/reach.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

struct peer_fitness_test : testing::Test {
  void live(const std::string& process, int lifetime_seconds, bool is_planned = false) {
    restarts.linked(process, clock);
    clock += std::chrono::seconds(lifetime_seconds);
    if (is_planned) restarts.stop_announced();
    restarts.unlinked(clock);
  }
  restart_history restarts;
  restart_history::instant clock;
};

TEST_F(peer_fitness_test, three_crashes_are_a_loop_until_the_process_stays_up) {
  live("a", 100);
  live("b", 8);
  EXPECT_FALSE(restarts.is_looping(clock));
  live("c", 8);
  EXPECT_TRUE(restarts.is_looping(clock));
  restarts.linked("d", clock);
  EXPECT_TRUE(restarts.is_looping(clock + std::chrono::seconds(19)));
  EXPECT_FALSE(restarts.is_looping(clock + std::chrono::seconds(20)));
}

TEST_F(peer_fitness_test, planned_stops_lost_links_and_rare_crashes_are_no_loop) {
  for (const auto* process : {"a", "b", "c", "d"})
    live(process, 2, true);
  EXPECT_FALSE(restarts.is_looping(clock));
  for (const auto* process : {"e", "e", "e", "e"})
    live(process, 2);
  EXPECT_FALSE(restarts.is_looping(clock));
  for (const auto* process : {"f", "g", "h", "i"})
    live(process, 60);
  EXPECT_FALSE(restarts.is_looping(clock));
}

TEST_F(peer_fitness_test, a_worker_publishes_notices_only_about_itself) {
  const node_identity first{1, "a", true}, second{2, "w", false};
  for (const auto notice : fitness_notices) {
    EXPECT_TRUE(may_reach(first, second, notice_role(1, notice)));
    EXPECT_FALSE(may_reach(second, first, notice_role(1, notice)));
    EXPECT_FALSE(may_offer(second, notice_role(1, notice)));
  }
  EXPECT_TRUE(may_offer(second, notice_role(2, fitness_notice::impaired)));
}

} // namespace
} // namespace troupe::policies::cluster

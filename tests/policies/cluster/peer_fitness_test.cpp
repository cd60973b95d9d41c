#include "policies/cluster/peer_fitness.hpp"
#include "policies/cluster/reach.hpp"
#include <gtest/gtest.h>
#include <vector>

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

TEST_F(peer_fitness_test, a_worker_is_unavailable_without_a_linked_server) {
  std::vector<ranked_peer> peers{{.id = 1, .serves_api = true}};
  peers[0].fitness.notices = {fitness_notice::impaired};
  const own_fitness worker{.id = 2};
  EXPECT_EQ(summarize_fitness(worker, peers).own_rank, health::host_rank::unavailable);
  EXPECT_TRUE(summarize_fitness(worker, peers).impaired_peers.empty());
  peers[0].is_linked = true;
  const auto summary = summarize_fitness(worker, peers);
  EXPECT_EQ(summary.own_rank, health::host_rank::fit);
  EXPECT_EQ(summary.unfit_peers.at(1), health::host_rank::impaired);
  EXPECT_TRUE(summary.impaired_peers.contains(1));
  EXPECT_FALSE(summary.has_fit_server);
}

TEST_F(peer_fitness_test, a_link_is_stalled_for_a_limited_time_if_the_peer_responds_to_another_host) {
  peer_fitness remote;
  const auto run_rounds = [&remote](int count, bool is_pinged) {
    for (; count > 0; --count)
      remote.start_round(is_pinged);
  };
  run_rounds(3, true);
  EXPECT_FALSE(remote.is_responsive() || remote.is_stuck());
  run_rounds(1, true);
  EXPECT_FALSE(remote.has_stalled_link());
  remote.notices.insert(fitness_notice::responsive);
  EXPECT_TRUE(remote.has_stalled_link());
  run_rounds(15, true);
  EXPECT_FALSE(remote.has_stalled_link());
  run_rounds(149, false);
  EXPECT_FALSE(remote.is_responsive());
  run_rounds(1, false);
  run_rounds(4, true);
  EXPECT_TRUE(remote.has_stalled_link());
}

TEST_F(peer_fitness_test, a_member_lags_only_if_another_server_is_fit_and_no_link_is_cut) {
  const std::vector<ranked_peer> peers{{.id = 1, .is_linked = true, .serves_api = true}};
  own_fitness server{.id = 2, .control_plane = true, .has_member = true, .has_lost_quorum = true};
  EXPECT_TRUE(summarize_fitness(server, peers).is_lagging);
  EXPECT_FALSE(summarize_fitness(server, {}).is_lagging);
  server.is_partitioned = true;
  EXPECT_FALSE(summarize_fitness(server, peers).is_lagging);
  EXPECT_TRUE(summarize_fitness(server, peers).partitioned.contains(2));
}

} // namespace
} // namespace troupe::policies::cluster

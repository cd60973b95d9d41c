#include "policies/cluster/peer_fitness.hpp"
#include "tests/support/violations.hpp"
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

TEST_F(peer_fitness_test, a_worker_is_unavailable_without_a_linked_server) {
  std::vector<ranked_peer> peers{{.id = 1, .serves_api = true}};
  peers[0].fitness.notices = {health::notice_kind::impaired};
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
  remote.notices.insert(health::notice_kind::responsive);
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
  server.cuts = {3};
  EXPECT_FALSE(summarize_fitness(server, peers).is_lagging);
  EXPECT_TRUE(summarize_fitness(server, peers).partitioned.contains(2));
}

TEST_F(peer_fitness_test, a_server_reports_its_peers_and_a_worker_only_itself) {
  using enum health::notice_kind;
  std::vector<ranked_peer> peers{{.id = 1, .is_linked = true, .control_plane = true},
                                 {.id = 3, .is_linked = true, .is_candidate = true}};
  peers[1].fitness.notices = {impaired};
  const own_fitness server{.id = 2, .control_plane = true, .has_low_disk = true, .cuts = {4}};
  const health::notice_set expected{{1, linked},      {1, responsive}, {2, reporting},      {2, cut, 4},
                                    {2, partitioned}, {2, disk_low},   {3, impaired_worker}};
  EXPECT_EQ(notices_to_publish(server, peers, clock), expected);
  peers.pop_back();
  const health::notice_set of_worker{{5, reporting}, {5, impaired}};
  EXPECT_EQ(notices_to_publish({.id = 5, .is_impaired = true, .has_low_disk = true}, peers, clock), of_worker);
}

TEST_F(peer_fitness_test, each_broken_invariant_is_detected) {
  using enum health::notice_kind;
  struct host_view {
    own_fitness own{.id = 2, .control_plane = true, .has_member = true, .has_lost_quorum = true};
    std::vector<ranked_peer> peers{{.id = 1, .is_linked = true, .serves_api = true, .control_plane = true}};
    fitness_summary summary = summarize_fitness(own, peers);
    health::notice_set published = notices_to_publish(own, peers, {});
  };
  const auto violation_after = [](const auto& damage) {
    host_view view;
    damage(view);
    return tests::violation_of([&view] { check_fitness(view.own, view.peers, view.summary, view.published); });
  };
  using testing::HasSubstr;
  EXPECT_EQ(violation_after([](host_view&) {}), "");
  EXPECT_THAT(violation_after([](host_view& v) { v.peers[0].fitness.unanswered_pings = 4; }), HasSubstr("responsive"));
  EXPECT_THAT(violation_after([](host_view& v) { v.peers[0].fitness.notices = {impaired}; }), HasSubstr("as fit"));
  EXPECT_THAT(violation_after([](host_view& v) { v.peers[0].is_linked = false; }), HasSubstr("steps aside"));
  EXPECT_THAT(violation_after([](host_view& v) { v.own.cuts = {1}; }), HasSubstr("makes a host impaired"));
  EXPECT_THAT(violation_after([](host_view& v) { v.published.clear(); }), HasSubstr("its format"));
  const auto cuts_a_worker = [](host_view& v) {
    v.own.cuts = {1};
    v.peers[0].control_plane = false;
  };
  EXPECT_THAT(violation_after(cuts_a_worker), HasSubstr("counts as cut"));
}

} // namespace
} // namespace troupe::policies::cluster

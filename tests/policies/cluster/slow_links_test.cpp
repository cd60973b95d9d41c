#include "policies/cluster/slow_links.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

struct slow_links_test : ::testing::Test {
  /// Each character is the link to a, b or c: 's' is slow and 'f' is fast. Returns the subjects of the last round.
  std::string rounds(int count, const std::string& probes) {
    std::string subjects;
    for (; count > 0; --count) {
      for (std::size_t i = 0; i < probes.size(); ++i)
        tracker.record({i + 1, std::string(1, static_cast<char>('a' + i)), true}, probes[i] == 's');
      subjects.clear();
      for (const auto& each : tracker.end_round(own))
        subjects += each.first;
    }
    return subjects;
  }
  node_identity own{9, "own", true};
  slow_links tracker;
};

TEST_F(slow_links_test, a_lasting_delay_names_the_peer_until_it_ends) {
  EXPECT_EQ(rounds(6, "ff"), "");
  EXPECT_EQ(rounds(3, "sf"), "");
  EXPECT_EQ(rounds(1, "sf"), "nodes/a");
  EXPECT_EQ(rounds(1, "fs"), "nodes/a");
  EXPECT_EQ(rounds(3, "ff"), "");
}

TEST_F(slow_links_test, a_slow_host_blames_no_peer_while_its_links_change_one_after_the_other) {
  rounds(6, "ff");
  rounds(1, "sf");
  EXPECT_EQ(rounds(3, "ss"), "");
  EXPECT_EQ(rounds(1, "ss"), "nodes/own");
  rounds(1, "fs");
  EXPECT_EQ(rounds(3, "ff"), "");
  EXPECT_EQ(rounds(1, "ff"), "");
}

TEST_F(slow_links_test, only_slow_links_with_little_traffic_impair_the_host) {
  rounds(4, "sf");
  EXPECT_FALSE(tracker.impairs_host(0));
  rounds(4, "ss");
  EXPECT_TRUE(tracker.impairs_host(0));
  EXPECT_FALSE(tracker.impairs_host(1 << 20));
}

TEST_F(slow_links_test, a_new_worker_clears_the_impairment_only_if_its_link_is_fast) {
  rounds(4, "ss");
  tracker.record({4, "w", false}, true);
  EXPECT_EQ(rounds(1, "ss"), "nodes/own");
  EXPECT_TRUE(tracker.impairs_host(0));
  tracker.record({4, "w", false}, false);
  EXPECT_FALSE(tracker.impairs_host(0));
}

TEST_F(slow_links_test, a_slow_host_keeps_the_blame_while_its_links_close) {
  rounds(4, "ss");
  EXPECT_EQ(rounds(6, "s"), "nodes/own");
  EXPECT_EQ(rounds(4, "f"), "");
}

TEST_F(slow_links_test, a_server_that_has_lost_the_other_servers_does_not_blame_its_worker) {
  rounds(6, "ff");
  rounds(4, "");
  for (int i = 0; i < 4; ++i)
    tracker.record({4, "w", false}, true);
  EXPECT_EQ(rounds(1, ""), "links/own,w");
}

TEST_F(slow_links_test, a_saturated_link_between_servers_blames_neither) {
  rounds(6, "ff");
  tracker.record({1, "a", true}, true, 1 << 20);
  EXPECT_EQ(rounds(3, "sf"), "links/a,own");
}

TEST_F(slow_links_test, a_single_link_blames_neither_server_and_is_forgotten_after_it_closes) {
  EXPECT_EQ(rounds(4, "s"), "links/a,own");
  EXPECT_EQ(rounds(3, ""), "");
  EXPECT_TRUE(tracker.empty());
}

} // namespace
} // namespace troupe::policies::cluster

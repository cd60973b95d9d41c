#include "policies/store/interface/disk_health.hpp"
#include <gtest/gtest.h>
#include <vector>

namespace troupe::policies::cluster {
namespace {

using namespace std::chrono_literals;

void rate_syncs(sync_rating& rating, int count, std::chrono::milliseconds each) {
  for (int i = 0; i < count; ++i) {
    for (auto pending = 50ms; pending <= each; pending += 50ms)
      rating.advance(50ms, pending);
    rating.synced(each);
  }
}

TEST(disk_health, syncs_of_half_a_second_and_one_outlier_are_only_slow) {
  sync_rating rating;
  rate_syncs(rating, 100, 500ms);
  rate_syncs(rating, 1, 3s);
  EXPECT_TRUE(rating.is_slow());
  EXPECT_FALSE(rating.is_stalled());
  rate_syncs(rating, 101, 50ms);
  EXPECT_FALSE(rating.is_slow());
}

TEST(disk_health, very_slow_syncs_stall_a_disk_that_is_not_hung) {
  sync_rating rating;
  rate_syncs(rating, 2, 2s);
  EXPECT_TRUE(rating.is_stalled());
  EXPECT_FALSE(rating.is_hung());
}

TEST(disk_health, a_hung_disk_recovers_after_a_delay_even_without_writes) {
  sync_rating rating;
  rate_syncs(rating, 1, 60s);
  rating.advance(4s, 0s);
  EXPECT_TRUE(rating.is_hung());
  rating.advance(11s, 0s);
  EXPECT_FALSE(rating.is_hung() || rating.is_stalled() || rating.is_slow());
}

TEST(disk_health, the_successor_is_unimpaired_and_can_win) {
  std::vector<successor_candidate> others{{2, 9, true, true, false}, {3, 8, true, true, false}};
  EXPECT_EQ(choose_successor(others, false, 0), 2U);
  EXPECT_EQ(choose_successor(others, false, 2), 3U);
  others[0].is_alive = false;
  EXPECT_EQ(choose_successor(others, false, 0), 0U);
  EXPECT_EQ(choose_successor(others, true, 3), 3U);
  others[1].is_impaired = true;
  EXPECT_EQ(choose_successor(others, true, 0), 0U);
}

TEST(store_successor, a_partitioned_leader_hands_over_only_to_a_voter_with_a_better_reach) {
  std::vector<successor_candidate> others{{2, 9, true, true, false, voter_reach::some_voters},
                                          {3, 8, true, true, false, voter_reach::all_voters}};
  EXPECT_EQ(choose_successor(others, true, 0, voter_reach::some_voters), 3U);
  EXPECT_EQ(choose_successor(others, true, 0, voter_reach::all_voters), 0U);
  EXPECT_EQ(choose_successor(others, true, 0), 3U);
  others[0].reach = voter_reach::all_servers;
  EXPECT_EQ(choose_successor(others, true, 0, voter_reach::all_voters), 2U);
}

TEST(store_space, a_full_follower_matters_only_if_the_quorum_needs_it) {
  std::vector<follower_disk> followers{{voter_space::low, true}, {voter_space::ample, true}};
  EXPECT_EQ(space_of_followers(followers, 3), voter_space::ample);
  followers[1].is_fit = false;
  EXPECT_EQ(space_of_followers(followers, 3), voter_space::low);
  followers[1].space = voter_space::critical;
  EXPECT_EQ(space_of_followers(followers, 3), voter_space::critical);
}

} // namespace
} // namespace troupe::policies::cluster

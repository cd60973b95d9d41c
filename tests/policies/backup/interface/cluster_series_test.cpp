#include "policies/backup/interface/cluster_series.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

constexpr api::time_point series_now{std::chrono::years(50)};

backup_entry series_backup(const char* node, api::duration offset) {
  return next_cluster_backup(backup_names("cluster"), {}, node, initial_lineage, series_now + offset);
}

TEST(cluster_series_test, a_backup_follows_those_of_its_host_and_those_of_a_wrong_clock) {
  const auto sequence_after = [](const backup_entry& other) {
    return next_cluster_backup(backup_names("cluster"), {other}, "a", initial_lineage, series_now).sequence;
  };
  const auto own = series_backup("a", std::chrono::minutes(1)), ahead = series_backup("b", std::chrono::hours(1));
  EXPECT_EQ(sequence_after(own), own.sequence + 1);
  EXPECT_EQ(sequence_after(ahead), ahead.sequence + 1);
  EXPECT_EQ(sequence_after(series_backup("b", std::chrono::minutes(1))), series_now.time_since_epoch().count());
}

TEST(cluster_series_test, the_backup_that_has_waited_longest_is_verified) {
  constexpr std::chrono::hours interval{12};
  backup_list history(3);
  EXPECT_EQ(next_to_verify(history, interval, series_now), 2U);
  for (auto& each : history)
    each.verified = series_now;
  EXPECT_FALSE(next_to_verify(history, interval, series_now));
  history[1].verified = series_now + interval;
  EXPECT_EQ(next_to_verify(history, interval, series_now), 1U);
}

} // namespace
} // namespace troupe::policies::cluster

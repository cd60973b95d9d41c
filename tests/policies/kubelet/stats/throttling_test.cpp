#include "policies/kubelet/stats/throttling.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::metrics {
namespace {

TEST(throttling, is_a_recent_share_of_the_elapsed_time_and_lasts_as_long_as_the_pod) {
  throttling_tracker tracker;
  const auto sample = [&](std::int64_t seconds, std::uint64_t throttled) {
    container_stats container;
    container.name = container.id = "app";
    container.now.periods = container.now.throttled_periods = throttled;
    tracker.add("p", container, seconds * 1'000'000, seconds * 1'000'000);
    return api::int_at(tracker.document(), {"p", "app"}, -1);
  };
  EXPECT_EQ(sample(2, 20), -1);
  EXPECT_EQ(sample(10, 100), 100);
  EXPECT_EQ(sample(25, 104), 2);
  std::vector<pod_stats> pods(1);
  pods[0].uid = "p";
  tracker.retain(pods, 300'000'000);
  EXPECT_EQ(tracker.document().size(), 1U);
  tracker.retain({}, 300'000'000);
  EXPECT_TRUE(tracker.document().empty());
}

} // namespace
} // namespace troupe::policies::metrics

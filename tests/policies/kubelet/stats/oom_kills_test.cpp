#include "policies/kubelet/stats/oom_kills.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::metrics {
namespace {

struct oom_kills_test : testing::Test {
  oom_kills_test() {
    auto& pod = node.pods.emplace_back();
    pod.ns = "shop";
    pod.name = "web";
    pod.containers.push_back({.name = "main", .id = "1", .memory_limit = 24 << 20});
  }
  std::string cause_at(std::int64_t seconds, std::uint64_t kills) {
    node.sampled_us = seconds * 1'000'000;
    node.machine.now.oom_kills = kills;
    if (tracker.needs_counts(node)) {
      ++readings;
      tracker.add_counts(node, {{"1", kills}}, node.sampled_us);
    }
    return tracker.causes(node, node.sampled_us)["pods/shop/web"];
  }

  node_stats node;
  oom_kill_tracker tracker;
  int readings = 0;
};

TEST_F(oom_kills_test, kills_are_reported_until_they_stop) {
  EXPECT_EQ(cause_at(0, 0), "");
  EXPECT_EQ(cause_at(15, 0), "");
  EXPECT_EQ(cause_at(30, 3), "the kernel has OOM-killed 3 processes in container main, which keeps running with a "
                             "memory limit of 24Mi (last seen at 1970-01-01T00:00:30Z)");
  EXPECT_NE(cause_at(149, 3), "");
  EXPECT_EQ(cause_at(150, 3), "");
  EXPECT_EQ(readings, 2);
}

TEST_F(oom_kills_test, old_kills_raise_no_alarm_after_a_restart_of_the_kubelet) {
  EXPECT_EQ(cause_at(3600, 5), "");
  EXPECT_THAT(cause_at(3615, 6), testing::HasSubstr("6 processes"));
}

TEST_F(oom_kills_test, a_container_that_has_exited_is_not_reported) {
  node.pods[0].containers[0].memory_limit = 0;
  EXPECT_THAT(cause_at(10, 1), testing::HasSubstr("1 process in container main, which keeps running with no memory"));
  node.pods[0].containers.clear();
  EXPECT_EQ(cause_at(25, 1), "");
}

} // namespace
} // namespace troupe::policies::metrics

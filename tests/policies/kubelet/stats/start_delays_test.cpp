#include "policies/kubelet/stats/start_delays.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::metrics {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

node_stats node_with_starting_pod() {
  node_stats node;
  node.name = "n";
  node.milli_cpu = 2'000;
  node.machine.now.cpu.known = node.machine.now.io.known = true;
  auto& pod = node.pods.emplace_back();
  pod.name = pod.uid = "web";
  pod.ns = "default";
  auto& container = pod.containers.emplace_back();
  container.name = "app";
  container.cpu_quota_us = 5'000;
  container.cpu_period_us = 100'000;
  return node;
}

TEST(start_delays, report_throttling_once_until_it_grows) {
  auto node = node_with_starting_pod();
  start_delays delays("web", node.machine.now, 0);
  EXPECT_THAT(delays.add(node, 500'000), IsEmpty());
  auto& used = node.pods[0].containers[0].now;
  used.throttled_periods = 10;
  used.throttled_ns = 1'900'000'000; // Two CPUs were throttled at once.
  EXPECT_THAT(delays.add(node, 1'000'000),
              ElementsAre("container app of pod default/web: throttled for 1.0s by its CPU limit of 50m"));
  EXPECT_THAT(delays.add(node, 1'500'000), IsEmpty());
}

TEST(start_delays, report_cpu_pressure_only_on_a_busy_host) {
  auto node = node_with_starting_pod();
  start_delays delays("web", node.machine.now, 0);
  node.machine.now.cpu.some.total_us = 900'000;
  EXPECT_THAT(delays.add(node, 1'000'000), IsEmpty());
  node.machine.now.cpu_ns = 1'900'000'000;
  EXPECT_THAT(delays.add(node, 1'000'000), ElementsAre("CPU pressure on node n: processes waited for 0.9s of 1.0s"));
}

TEST(start_delays, ignore_pressure_before_the_start_and_small_shares) {
  auto node = node_with_starting_pod();
  node.machine.now.io.some.total_us = 60'000'000;
  start_delays delays("web", node.machine.now, 0);
  node.machine.now.io.some.total_us += 1'000'000;
  EXPECT_THAT(delays.add(node, 10'000'000), IsEmpty());
}

TEST(start_delays, end_when_the_pod_is_gone_or_after_ten_minutes) {
  start_delays delays("web", {}, 0);
  EXPECT_THAT(delays.add({}, 1), IsEmpty());
  EXPECT_FALSE(delays.is_over(1)); // The sandbox does not exist yet.
  EXPECT_TRUE(delays.is_over(601'000'000));
  EXPECT_THAT(delays.add(node_with_starting_pod(), 2), IsEmpty());
  EXPECT_THAT(delays.add({}, 3), IsEmpty());
  EXPECT_TRUE(delays.is_over(3));
}

} // namespace
} // namespace troupe::policies::metrics

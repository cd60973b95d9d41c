#include "policies/kubelet/stats/cpu_load.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::metrics {
namespace {

TEST(cpu_load, names_throttled_containers_and_the_busiest_pod) {
  node_stats node;
  throttling_tracker throttling;
  for (std::uint64_t i = 0; i < 12; ++i) {
    auto& pod = node.pods.emplace_back();
    pod.ns = "shop";
    pod.name = pod.uid = std::to_string(i);
    auto& container = pod.containers.emplace_back();
    container.name = "main";
    container.id = pod.uid;
    container.cpu_quota_us = 5'000;
    container.cpu_period_us = 100'000;
    container.cpu = cpu_rates::rate{.nano_cores = i == 1 ? 900'000'000U : 50'000'000U};
    container.now.periods = container.now.throttled_periods = i * 9;
    throttling.add(pod.uid, container, 10'000'000, 10'000'000);
  }
  const auto found = cpu_load_of(node, throttling);
  ASSERT_EQ(found.throttled.size(), 8U);
  EXPECT_EQ(found.omitted, 1U);
  EXPECT_EQ(found.throttled[0].pod, "pods/shop/11");
  EXPECT_EQ(found.throttled[0].detail, "container main, limit 50m");
  EXPECT_EQ(found.busiest_pod, "pods/shop/1");
  EXPECT_EQ(found.busiest_milli_cores, 900U);
}

} // namespace
} // namespace troupe::policies::metrics

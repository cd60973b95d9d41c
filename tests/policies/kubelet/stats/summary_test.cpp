#include "policies/kubelet/stats/summary.hpp"
#include "tests/policies/kubelet/stats/sample.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::metrics {
namespace {

TEST(summary, has_the_members_that_clients_of_a_kubelet_read) {
  auto s = summary(sample(), false);
  EXPECT_EQ(api::string_at(s, {"node", "nodeName"}), "n1");
  EXPECT_EQ(api::int_at(s, {"node", "cpu", "usageNanoCores"}), 250'000'000);
  EXPECT_EQ(api::int_at(s, {"node", "memory", "availableBytes"}), 6 << 20);
  auto& pod = api::array_at(s, {"pods"})->at(0);
  EXPECT_EQ(api::string_at(pod, {"podRef", "namespace"}), "shop");
  EXPECT_EQ(api::int_at(pod, {"network", "txBytes"}), 88);
  auto& volume = api::array_at(pod, {"volume"})->at(0);
  EXPECT_EQ(api::string_at(volume, {"pvcRef", "name"}), "shelf");
  EXPECT_EQ(api::int_at(volume, {"usedBytes"}), 300);
  auto& container = api::array_at(pod, {"containers"})->at(0);
  EXPECT_EQ(api::string_at(container, {"startTime"}), "2026-12-22T07:59:01Z");
  EXPECT_EQ(api::int_at(container, {"memory", "workingSetBytes"}), 1 << 20);
  EXPECT_EQ(api::int_at(container, {"memory", "availableBytes"}), 3 << 20);
  EXPECT_EQ(api::int_at(container, {"cpu", "usageCoreNanoSeconds"}), 1'500'000'000);
}

TEST(summary, is_short_where_only_cpu_and_memory_are_asked) {
  auto s = summary(sample(), true);
  EXPECT_FALSE(api::find(s, {"node", "swap"}));
  EXPECT_FALSE(api::array_at(s, {"pods"})->at(0).as_object().contains("network"));
}

} // namespace
} // namespace troupe::policies::metrics

#include "policies/metrics/interface/summary.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::metrics {
namespace {

TEST(usage_in_summary, converts_the_node_and_pods_with_complete_usage) {
  const auto usage = usage_in_summary("n", api::json::parse(R"({
    "node": {"nodeName": "other", "cpu": {"time": "2026-01-01T00:00:00Z", "usageNanoCores": 250000000},
             "memory": {"workingSetBytes": 1048576}},
    "pods": [{"podRef": {"name": "p", "namespace": "d"},
              "containers": [{"name": "c", "cpu": {"usageNanoCores": 0}, "memory": {"workingSetBytes": 2048}}]},
             {"podRef": {"name": "starting", "namespace": "d"},
              "containers": [{"name": "c", "cpu": {}, "memory": {"workingSetBytes": 1}}]}]})"));
  EXPECT_EQ(api::string_at(usage, {"node", "metadata", "name"}), "n");
  EXPECT_EQ(api::string_at(usage, {"node", "timestamp"}), "2026-01-01T00:00:00Z");
  EXPECT_EQ(usage.at("node").at("usage"), api::json::parse(R"({"cpu": "250m", "memory": "1Mi"})"));
  ASSERT_EQ(usage.at("pods").as_array().size(), 1U);
  EXPECT_EQ(usage.at("pods").at(0).at("containers"),
            api::json::parse(R"([{"name": "c", "usage": {"cpu": "0", "memory": "2Ki"}}])"));
}

TEST(usage_in_summary, reports_nothing_for_other_input) {
  for (const auto* text : {"null", "[]", R"({"node": 1, "pods": [1, {"containers": [1]}]})"})
    EXPECT_EQ(api::json::serialize(usage_in_summary("n", api::json::parse(text))), R"({"pods":[]})") << text;
}

} // namespace
} // namespace troupe::policies::metrics

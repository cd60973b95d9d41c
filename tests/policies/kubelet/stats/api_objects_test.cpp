#include "policies/kubelet/stats/api_objects.hpp"
#include "tests/policies/kubelet/stats/sample.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::metrics {
namespace {

TEST(api_objects, are_those_of_metrics_server) {
  auto all = api_objects(sample());
  EXPECT_EQ(api::string_at(all, {"node", "usage", "cpu"}), "250m");
  EXPECT_EQ(api::string_at(all, {"node", "usage", "memory"}), "2Mi");
  auto& pod = api::array_at(all, {"pods"})->at(0);
  EXPECT_EQ(api::string_at(pod, {"kind"}), "PodMetrics");
  EXPECT_EQ(api::string_at(pod, {"window"}), "15.02s");
  EXPECT_EQ(api::string_at(api::array_at(pod, {"containers"})->at(0), {"usage", "cpu"}), "12345678n");
}

TEST(api_objects, a_pod_is_left_out_until_all_its_containers_have_a_rate) {
  auto n = sample();
  n.pods[0].containers.push_back({.name = "young"});
  EXPECT_TRUE(api::array_at(api_objects(n), {"pods"})->empty());
  n.cpu.reset();
  EXPECT_FALSE(api_objects(n).contains("node"));
}

TEST(go_duration, is_written_as_go_does) {
  EXPECT_EQ(go_duration(15'000'000), "15s");
  EXPECT_EQ(go_duration(60'000'000), "1m0s");
  EXPECT_EQ(go_duration(3'661'500'000), "1h1m1.5s");
}

} // namespace
} // namespace troupe::policies::metrics

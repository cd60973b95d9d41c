#include "policies/apiserver/registry/core/pod/resource_defaults.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::defaulting {
namespace {

std::string completed(std::string_view text) {
  auto spec = api::json::parse(text).get_object();
  set_pod_resources(spec);
  auto* resources = spec.if_contains("resources");
  return resources ? api::json::serialize(*resources) : "-";
}

TEST(pod_resources, requests_follow_from_containers_or_limits) {
  constexpr std::string_view containers = R"("containers":[{"resources":{"requests":{"cpu":"1"}}},
    {"resources":{"requests":{"cpu":"500m"}}}]})";
  auto spec = [&](std::string_view resources) {
    return "{\"resources\":" + std::string(resources) + "," + std::string(containers);
  };
  EXPECT_EQ(completed(spec(R"({"limits":{"cpu":"2","memory":"1Gi"}})")),
            R"({"limits":{"cpu":"2","memory":"1Gi"},"requests":{"cpu":"1500m","memory":"1Gi"}})");
  EXPECT_EQ(completed(spec(R"({"requests":{"cpu":"2"}})")), R"({"requests":{"cpu":"2"}})");
  EXPECT_EQ(completed(spec("{}")), "{}");
}

TEST(pod_resources, limits_follow_if_all_containers_have_one) {
  EXPECT_EQ(completed(R"({"resources":{"requests":{"cpu":"3"}},"containers":[
    {"resources":{"limits":{"cpu":"1","memory":"1Gi"}}},{"resources":{"limits":{"cpu":"1"}}}]})"),
            R"({"requests":{"cpu":"3"},"limits":{"cpu":"3"}})");
}

TEST(pod_resources, the_peak_counts_init_containers) {
  auto spec = api::json::parse(R"({"containers":[{"resources":{"requests":{"cpu":"1"}}}],"initContainers":[
    {"restartPolicy":"Always","resources":{"requests":{"cpu":"1"}}},{"resources":{"requests":{"cpu":"3"}}}]})");
  EXPECT_EQ(container_amounts(spec.get_object(), "requests")["cpu"].text(), "4");
}

} // namespace
} // namespace troupe::policies::defaulting

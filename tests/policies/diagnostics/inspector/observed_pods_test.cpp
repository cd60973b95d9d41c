#include "policies/diagnostics/inspector/observed_pods.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::inspection {
namespace {

api::object_ptr pod_with_status(std::string_view uid, std::string_view status) {
  return api::object::make(api::parse_or_empty(
      fmt::format(R"({{"apiVersion": "v1", "kind": "Pod", "metadata": {{"uid": "{}"}}, "status": {}}})", uid, status)));
}

TEST(observed_pods, a_pod_that_is_not_ready_is_kept_when_the_list_is_truncated) {
  const auto ready =
      pod_with_status("ready", R"({"podIP": "10.0.0.1", "conditions": [{"type": "Ready", "status": "True"}]})");
  const auto failing = pod_with_status("failing", R"({"podIP": "10.0.0.2", "podIPs": [{"ip": "10.0.0.2"}]})");
  const auto pending = pod_with_status("pending", "{}");
  std::vector<corev1::pod> pods(observed_pods_max, corev1::pod(*ready));
  pods.emplace_back(*pending);
  EXPECT_FALSE(select_observed_pods(pods).truncated);
  pods.emplace_back(*failing);
  const auto selected = select_observed_pods(pods);
  EXPECT_TRUE(selected.truncated);
  ASSERT_EQ(selected.pods.size(), observed_pods_max);
  EXPECT_EQ(api::json::serialize(api::encode_document(failures_query_for({selected.pods.front()})).at("pods")),
            R"({"failing":{"ips":["10.0.0.2"]}})");
}

} // namespace
} // namespace troupe::policies::inspection

#include "policies/apiserver/pipeline/version_skew.hpp"
#include "tests/support/message_or_empty.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pipeline {
namespace {

TEST(version_skew, only_the_first_use_of_a_feature_is_checked) {
  const auto outcome = [](const char* kind, const char* spec) -> std::string {
    const api::json::object body{{"spec", api::json::parse(spec)}};
    EXPECT_TRUE(added_features(kind, body, &body).empty());
    const auto found = added_features(kind, body, nullptr);
    if (found.empty()) return "accepted";
    return found.front().is_rejected ? "rejected" : "warning";
  };
  EXPECT_EQ(outcome("StatefulSet", R"({"updateStrategy":{"type":"Recreate"}})"), "rejected");
  EXPECT_EQ(outcome("StatefulSet", R"({"updateStrategy":{"rollingUpdate":{"maxUnavailable":1}}})"), "accepted");
  EXPECT_EQ(outcome("StatefulSet", R"({"updateStrategy":{"rollingUpdate":{"maxUnavailable":"9%"}}})"), "warning");
  EXPECT_EQ(outcome("HorizontalPodAutoscaler", R"({"minReplicas":0})"), "rejected");
  EXPECT_EQ(outcome("HorizontalPodAutoscaler", "{}"), "accepted");
  EXPECT_EQ(outcome("CSIDriver", R"({"preventPodSchedulingIfMissing":false})"), "accepted");
  EXPECT_EQ(outcome("DeviceTaintRule", "{}"), "warning");
  EXPECT_EQ(outcome("Job", R"({"template":{"spec":{"volumes":[{"secret":{"defaultUser":1}}]}}})"), "warning");
  EXPECT_EQ(outcome("Pod", R"({"containers":[{"restartPolicyRules":[{"action":"RestartAllContainers"}]}]})"),
            "accepted");
}

TEST(version_skew, workers_and_removed_hosts_are_no_obstacle) {
  cluster::node_record host;
  host.name = "old";
  host.version = "0.1.0";
  EXPECT_EQ(message_or_empty(check_control_plane_upgraded({host})), "");
  host.place({cluster::component::scheduler});
  EXPECT_EQ(message_or_empty(check_control_plane_upgraded({host})),
            "Troupe 0.1.0 still runs on old; finish the upgrade first");
  host.removed = true;
  EXPECT_EQ(message_or_empty(check_control_plane_upgraded({host})), "");
  host.removed = false;
  host.version = "0.2.0";
  EXPECT_EQ(message_or_empty(check_control_plane_upgraded({host})), "");
}

} // namespace
} // namespace troupe::policies::pipeline

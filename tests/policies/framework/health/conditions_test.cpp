#include "policies/framework/health/conditions.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::health {
namespace {

api::json::object named_condition(std::string_view type, std::string_view status, std::string_view reason = "") {
  return {{"type", type}, {"status", status}, {"reason", reason}, {"lastTransitionTime", "2026-01-01T00:00:00Z"}};
}

TEST(health_conditions, the_type_or_else_the_reason_shows_a_failure) {
  EXPECT_TRUE(reports_failure(named_condition("ReplicationUnhealthy", "True")));
  EXPECT_TRUE(reports_failure(named_condition("Archiving", "False", "UploadFailed")));
  EXPECT_FALSE(reports_failure(named_condition("Archiving", "False", "Disabled")));
  EXPECT_FALSE(reports_failure(named_condition("Degraded", "False", "RecoveredFromError")));
  EXPECT_FALSE(reports_failure(named_condition("NoError", "True")));
}

TEST(health_conditions, an_unknown_node_condition_is_bad_unless_it_names_a_good_state) {
  EXPECT_TRUE(reports_node_failure(named_condition("ReadonlyFilesystem", "True")));
  EXPECT_TRUE(reports_node_failure(named_condition("StorageReady", "False")));
  EXPECT_TRUE(reports_node_failure(named_condition("Ready", "Unknown")));
  EXPECT_FALSE(reports_node_failure(named_condition("StorageReady", "True")));
  for (const auto* type : {"EtcdIsVoter", "NoDiskErrors", "KernelHasNoDeadlock"})
    EXPECT_FALSE(reports_node_failure(named_condition(type, "True"))) << type;
  EXPECT_TRUE(reports_node_failure(named_condition("NoSpaceLeft", "True")));
  EXPECT_FALSE(reports_node_failure(named_condition("DiskPressure", "Unknown")));
}

TEST(health_conditions, a_kubelet_reports_unreadiness_after_a_minute) {
  const api::json::array conditions(1, named_condition("Ready", "False", "KubeletNotReady"));
  const api::json::object node{{"status", api::json::object{{"conditions", conditions}}}};
  const auto start = api::parse_time("2026-01-01T00:00:00Z").value_or(api::time_point());
  EXPECT_EQ(node_conditions_cause(node, {}, start + std::chrono::seconds(59)), "");
  EXPECT_EQ(node_conditions_cause(node, {}, start + std::chrono::seconds(60)), "Ready=False (KubeletNotReady): ");
  const std::vector<listed_problem> with_same_message(1);
  EXPECT_EQ(node_conditions_cause(node, with_same_message, start + std::chrono::seconds(60)), "");
}

} // namespace
} // namespace troupe::policies::health

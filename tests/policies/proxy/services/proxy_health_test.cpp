#include "policies/proxy/services/proxy_health.hpp"
#include "tests/policies/proxy/services/objects.hpp"

namespace troupe::policies::services {
namespace {

TEST(proxy_health_test, fails_when_a_change_is_pending_for_a_minute) {
  const api::time_point start{};
  const proxy_health health{.last_updated = start, .pending_since = start};
  EXPECT_EQ(report_health(health, false, start + std::chrono::seconds(59)).code, 200);
  EXPECT_EQ(report_health({}, false, start + std::chrono::hours(1)).code, 200);
  const auto late = report_health(health, true, start + std::chrono::seconds(60));
  EXPECT_EQ(late.code, 503);
  EXPECT_EQ(late.body, R"({"lastUpdated":"1970-01-01T00:00:00Z","currentTime":"1970-01-01T00:01:00Z","healthy":false,)"
                       R"("status":{"IPv4":{"lastUpdated":"1970-01-01T00:00:00Z","healthy":false}}})");
}

TEST(proxy_health_test, a_node_that_is_being_removed_is_alive_but_gets_no_traffic) {
  EXPECT_TRUE(is_eligible_for_traffic(*object_of(R"({"spec":{"unschedulable":true,"taints":[{"key":"a"}]}})")));
  EXPECT_FALSE(
      is_eligible_for_traffic(*object_of(R"({"spec":{"taints":[{"key":"ToBeDeletedByClusterAutoscaler"}]}})")));
  EXPECT_FALSE(is_eligible_for_traffic(*object_of(R"({"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"}})")));
  EXPECT_EQ(report_health({.node_eligible = false}, false, {}).code, 503);
  EXPECT_EQ(report_health({.node_eligible = false}, true, {}).code, 200);
}

} // namespace
} // namespace troupe::policies::services

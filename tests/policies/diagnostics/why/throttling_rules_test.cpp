#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

/// The pod is ready if there is no failure. A negative percentage cannot be read.
diagnosis diagnose_throttled(int percent, std::string_view failure) {
  fake_api cluster;
  if (percent < 0) cluster.forbidden_topics = {node_query::topic::throttling};
  cluster.throttling["p"].emplace_object()["app"] = percent;
  cluster.listeners["p"] = api::json::array(1, "0.0.0.0:8080");
  const auto ready =
      fmt::format(R"("conditions": [{{"type": "Ready", "status": "{}"}}])", failure.empty() ? "True" : "False");
  cluster.ready_node("n").add("Pod", "p",
                              R"("spec": {"nodeName": "n",
    "containers": [{"name": "app", "resources": {"limits": {"cpu": "20m"}}}]}, "status": {"phase": "Running",
    "containerStatuses": [{"name": "app", "state": {"running": {"startedAt": "2026-01-01T11:00:00Z"}}}], )" +
                                  ready + "}");
  cluster.add("Event", "e",
              fmt::format(R"("type": "Warning", "reason": "Unhealthy", "message": "{}",
    "involvedObject": {{"uid": "p", "fieldPath": "spec.containers{{app}}"}})",
                          failure));
  return cluster.diagnose("pod/p");
}

TEST(throttling_rules, throttling_explains_only_a_slow_probe) {
  EXPECT_THAT(diagnosis_text(diagnose_throttled(98, "timed out")),
              testing::AllOf(testing::StartsWith("Cause: pod/p: CPUThrottled: the CPU limit of 20m"),
                             testing::Not(testing::HasSubstr("Unhealthy"))));
  for (const auto* failure : {"statuscode: 500", "connection refused"})
    EXPECT_THAT(diagnosis_text(diagnose_throttled(98, failure)), testing::StartsWith("Cause: pod/p: Unhealthy"));
  EXPECT_THAT(diagnosis_text(diagnose_throttled(0, "timed out")), testing::Not(testing::HasSubstr("CPU")));
}

TEST(throttling_rules, a_ready_pod_stays_healthy) {
  for (const int percent : {-1, 3, 98}) {
    const auto result = diagnose_throttled(percent, "");
    EXPECT_TRUE(result.healthy);
    EXPECT_EQ(result.reasons.size(), percent == 98 ? 1U : 0U);
    EXPECT_EQ(result.scope.not_checked.find("CPU throttling") != std::string::npos, percent < 0);
  }
}

} // namespace
} // namespace troupe::policies::inspection

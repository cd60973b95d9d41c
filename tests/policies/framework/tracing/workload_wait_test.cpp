#include "policies/framework/tracing/workload_wait.hpp"
#include <gtest/gtest.h>

namespace troupe::tracing {
namespace {

TEST(trace_workload_wait, a_replica_set_waits_until_its_pods_are_available) {
  auto set = api::parse_or_empty(R"({"metadata": {"generation": 1}, "spec": {"replicas": 1, "minReadySeconds": 5}})");
  auto& status = set["status"].emplace_object();
  EXPECT_EQ(workload_wait("replicasets.apps", set), "waits for its controller");
  status["observedGeneration"] = 1;
  EXPECT_EQ(workload_wait("replicasets.apps", set), "has not created all of its pods");
  status["replicas"] = 1;
  status["readyReplicas"] = 1;
  EXPECT_EQ(workload_wait("replicasets.apps", set), min_ready_wait);
  status["availableReplicas"] = 1;
  EXPECT_EQ(workload_wait("replicasets.apps", set), "");
}

TEST(trace_workload_wait, a_job_waits_during_its_backoff) {
  EXPECT_NE(workload_wait("jobs.batch", api::parse_or_empty(R"({"status": {"failed": 1}})")), "");
  for (const auto* job : {R"({"spec": {"suspend": true}})", R"({"status": {"active": 1}})",
                          R"({"status": {"conditions": [{"type": "Failed", "status": "True"}]}})"})
    EXPECT_EQ(workload_wait("jobs.batch", api::parse_or_empty(job)), "") << job;
}

} // namespace
} // namespace troupe::tracing

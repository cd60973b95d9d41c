#include "policies/diagnostics/chaos/objects.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

TEST(chaos_pod_effects, a_job_gets_one_pod_that_runs_once) {
  job_run_record jobs;
  EXPECT_EQ(jobs.pod_stored("job", "a"), "");
  EXPECT_EQ(jobs.pod_stored("job", "a"), "");
  EXPECT_NE(jobs.pod_stored("job", "b"), "");
  EXPECT_NE(jobs.succeeded("a"), "");
  EXPECT_EQ(jobs.started(1, "a"), "");
  EXPECT_NE(jobs.started(1, "a"), "");
  jobs.lost(1);
  EXPECT_EQ(jobs.succeeded("a"), "");
  EXPECT_EQ(jobs.started(1, "a"), "");
}

TEST(chaos_pod_effects, running_pods_fit_the_cpus_and_ports_of_their_node) {
  for (const auto demand : {pod_demand{.milli_cpu = 1'000}, pod_demand{.host_port = 80}}) {
    capacity_record nodes;
    EXPECT_EQ(nodes.started(1, 1'000, "a", demand), "");
    EXPECT_EQ(nodes.started(2, 1'000, "b", demand), "");
    nodes.ended(1, "a");
    EXPECT_EQ(nodes.started(1, 1'000, "c", demand), "");
    EXPECT_NE(nodes.started(1, 1'000, "d", demand), "");
    nodes.lost(1);
    EXPECT_EQ(nodes.started(1, 1'000, "e", demand), "");
  }
}

} // namespace
} // namespace troupe::policies::chaos

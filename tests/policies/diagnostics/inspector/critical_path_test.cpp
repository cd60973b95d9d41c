#include "policies/diagnostics/inspector/critical_path.hpp"
#include "tests/policies/diagnostics/inspector/trace_fixture.hpp"

namespace troupe::policies::inspection {
namespace {

TEST(trace_critical_path, covers_all_requests_and_ends_at_the_last_milestone) {
  trace_builder b;
  b.milestone("response sent", "get /apis");
  b.add_after_gap(40, 0);
  b.milestone("pod ready", "default/web");
  b.add("a", "later");
  const auto steps = critical_path(b.trace);
  ASSERT_EQ(steps.size(), 4U);
  EXPECT_EQ(steps[1].intervals.at(0).category, tracing::category::outside);
  EXPECT_EQ(steps[1].duration_ns(), 40 * trace_ms);
  EXPECT_EQ(steps[3].span->name, "pod ready");
}

TEST(trace_critical_path, a_quiet_trace_is_not_finished_while_a_pod_starts) {
  trace_builder b;
  b.milestone("pod scheduled", "default/web on a");
  b.trace.now_ns += 60'000 * trace_ms;
  EXPECT_THAT(progress_of_trace(b.trace).pending, testing::ElementsAre("pod default/web is not ready"));
  EXPECT_FALSE(progress_of_trace(b.trace).finished);
  b.milestone("pod ready", "default/web");
  EXPECT_FALSE(progress_of_trace(b.trace).finished);
  b.trace.now_ns += 1'000 * trace_ms;
  EXPECT_TRUE(progress_of_trace(b.trace).finished);
}

TEST(trace_critical_path, a_workload_gets_more_time_to_create_its_pods) {
  for (const bool is_workload : {false, true}) {
    trace_builder b;
    b.milestone("response sent", is_workload ? "create deployments.apps/default" : "create configmaps/default");
    b.trace.now_ns += 2'000 * trace_ms;
    EXPECT_EQ(progress_of_trace(b.trace).finished, !is_workload);
  }
}

} // namespace
} // namespace troupe::policies::inspection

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

bool finishes_after(trace_builder& b, std::int64_t seconds) {
  b.trace.now_ns += seconds * 1'000 * trace_ms;
  return progress_of_trace(b.trace).finished;
}

TEST(trace_critical_path, a_workload_is_pending_until_its_latest_revision_is_handled) {
  trace_builder b;
  b.milestone("workload written", "deployments.apps/default/web@8 waits for its controller");
  EXPECT_FALSE(finishes_after(b, 60));
  EXPECT_THAT(progress_of_trace(b.trace).warnings, testing::ElementsAre(testing::HasSubstr("in reporter on a")));
  b.milestone("workload written", "deployments.apps/default/web@10 ");
  b.milestone("workload written", "deployments.apps/default/web@9 waits for its controller");
  EXPECT_TRUE(finishes_after(b, 1));
}

TEST(trace_critical_path, a_quiet_trace_waits_for_its_response) {
  trace_builder b;
  b.milestone("request", "create configmaps/default");
  EXPECT_FALSE(finishes_after(b, 60));
  b.milestone("response sent", "create configmaps/default/a");
  EXPECT_TRUE(finishes_after(b, 1));
}

TEST(trace_critical_path, a_blocked_actor_is_named_and_extends_the_wait) {
  trace_builder b;
  b.milestone("response sent", "create services/default/web");
  b.trace.blocked_actors.emplace_back("node a: actor proxy is paused");
  EXPECT_FALSE(finishes_after(b, 10));
  EXPECT_TRUE(finishes_after(b, 10));
  EXPECT_EQ(progress_of_trace(b.trace).warnings, b.trace.blocked_actors);
}

TEST(trace_critical_path, does_not_wait_for_a_pod_on_an_old_node) {
  trace_builder b;
  b.milestone("pod scheduled", "default/web on b");
  b.trace.old_nodes.emplace_back("b");
  EXPECT_TRUE(finishes_after(b, 1));
  EXPECT_THAT(progress_of_trace(b.trace).warnings, testing::ElementsAre(testing::HasSubstr("older release")));
}

TEST(trace_critical_path, an_unschedulable_pod_is_not_blamed_on_an_idle_timer) {
  trace_builder b;
  b.milestone("pod created", "default/web");
  b.milestone("schedule pod", "pods/default/web");
  b.trace.spans.back().failed = true;
  b.add("a", "cache", 250, tracing::category::timer);
  EXPECT_EQ(critical_path(b.trace).back().span->name, "schedule pod");
  EXPECT_THAT(progress_of_trace(b.trace).pending, testing::ElementsAre("pod default/web cannot be scheduled"));
}

} // namespace
} // namespace troupe::policies::inspection

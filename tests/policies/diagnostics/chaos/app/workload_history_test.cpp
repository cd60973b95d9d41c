#include "policies/diagnostics/chaos/app/settling.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::chaos::app {
namespace {

TEST(app_workload_history, a_later_fault_does_not_hide_a_broken_pod) {
  const auto hidden = [](const app_state::pod_state& later, std::int64_t first_fault_ms) {
    workload_history history;
    history.observe({.pods = {{"a", {.is_ready = true}}}}, 0);
    history.observe({.pods = {{"a", {.restarts = 1}}}}, 500);
    history.observe({.pods = {{"a", later}}}, 29'000);
    history.observe({}, 31'000);
    return history.hidden_failures({{.to_ms = first_fault_ms}, {.from_ms = 30'000, .fault = "command"}});
  };
  EXPECT_THAT(hidden({.restarts = 2, .has_crashed = true}, 0),
              testing::ElementsAre(testing::HasSubstr("crashing from 0.5 s")));
  EXPECT_THAT(hidden({.restarts = 1}, 0), testing::ElementsAre(testing::HasSubstr("not ready")));
  EXPECT_THAT(hidden({.restarts = 1, .is_ready = true}, 0), testing::IsEmpty());
  EXPECT_THAT(hidden({.restarts = 1}, 40'000), testing::IsEmpty());
}

TEST(app_workload_history, a_failed_job_counts_after_its_deletion) {
  workload_history history;
  history.observe({.failures = {"Job n/old has failed"}}, 0);
  const auto job = api::parse_or_empty(R"({"metadata": {"namespace": "n", "name": "a"},
      "status": {"conditions": [{"type": "Failed", "status": "True"}]}})");
  history.observe(state_of({.jobs = {job}}), 1);
  history.observe({}, 2);
  EXPECT_EQ(history.job_failure(), "Job n/a has failed");
}

} // namespace
} // namespace troupe::policies::chaos::app

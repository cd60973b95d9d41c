#include "policies/diagnostics/inspector/restricted_text.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

using testing::HasSubstr;
using testing::Not;

/// Returns a node's report as a user sees it who may read everything in the namespace "shop".
std::string report_for_shop(const inspector_query& query, std::string_view report) {
  api::json::array results;
  results.push_back(api::json::parse(report));
  for (const auto& each : find_restricted_text(query, results))
    if (each.needs.front().ns != "shop") withhold(each, each.needs.front());
  return api::json::serialize(results);
}

TEST(restricted_text_test, a_step_keeps_the_reason_of_its_event) {
  const auto shown = report_for_shop({steps_query()}, R"({"steps": [
    {"object": "pods/shop/a", "step": "reported", "detail": "Unhealthy: own"},
    {"object": "pods/bank/a", "step": "reported", "detail": "Unhealthy: marker"},
    {"object": "pods/bank/a", "step": "reported", "detail": "the marker: x"},
    {"object": "persistentvolumes/a", "step": "reported", "detail": "Failed: marker"},
    {"object": "jobs.batch/bank/a", "step": "reconciled", "detail": "marker"},
    {"object": "pods/bank/a", "step": "scheduled", "detail": "host1"}, {"step": "reported", "detail": "marker"}]})");
  EXPECT_THAT(shown, Not(HasSubstr("marker")));
  for (const auto* part : {"Unhealthy: own", "host1", "list events in namespace default", "get jobs.batch in",
                           "Unhealthy: (withheld; requires permission to list events in namespace bank)"})
    EXPECT_THAT(shown, HasSubstr(part));
}

TEST(restricted_text_test, the_containers_and_images_of_a_pod_are_for_its_readers) {
  const auto shown = report_for_shop({load_query()}, R"({"throttled": [{"object": "pods/bank/a", "detail": "marker"}],
    "delays": [{"object": "pods/shop/a", "detail": "own"}, {"object": "pods/bank/a", "detail": "marker"},
               {"detail": "marker"}]})");
  EXPECT_THAT(shown, Not(HasSubstr("marker")));
  EXPECT_THAT(shown, testing::AllOf(HasSubstr("\"own\""), HasSubstr("get pods in namespace bank")));
}

TEST(restricted_text_test, a_problem_shows_its_cause_to_the_readers_of_its_source) {
  const auto shown = report_for_shop({problems_query()}, R"({"problems": [
    {"reason": "QuorumLost", "subject": "", "cause": "no majority"},
    {"reason": "ReconcileFailing", "subject": "jobs.batch/shop/a", "cause": "own"},
    {"reason": "ReconcileFailing", "subject": "jobs.batch/bank/a", "cause": "marker"},
    {"reason": "BackupDegraded", "subject": "", "cause": "marker"}]})");
  EXPECT_THAT(shown, Not(HasSubstr("marker")));
  for (const auto* part : {"no majority", "\"own\"", "get secrets in all namespaces"})
    EXPECT_THAT(shown, HasSubstr(part));
}

TEST(restricted_text_test, the_state_of_an_actor_keeps_only_its_numbers) {
  const auto shown = report_for_shop({actor_query()}, R"({"actor": {"name": "pod", "lastError": "marker"},
    "state": {"count": 17, "errors": [{"text": "marker"}]}})");
  EXPECT_THAT(shown, testing::AllOf(Not(HasSubstr("marker")), HasSubstr("17")));
  EXPECT_THAT(report_for_shop({actors_query()}, R"({"actors": [{"lastError": "marker"}]})"), Not(HasSubstr("marker")));
}

TEST(restricted_text_test, a_log_line_is_cut_at_its_outside_text) {
  const auto shown = report_for_shop({logs_query()}, R"({"lines": [{"message": "a: failed [restricted] marker"}]})");
  EXPECT_THAT(shown, testing::AllOf(Not(HasSubstr("marker")), HasSubstr("a: failed (withheld")));
}

TEST(restricted_text_test, an_unmarked_error_in_a_log_line_is_withheld_too) {
  const auto shown = report_for_shop({logs_query()}, R"({"lines": [{"message": "a: failed key=b error=marker"}]})");
  EXPECT_THAT(shown, testing::AllOf(Not(HasSubstr("marker")), HasSubstr("key=b error=(withheld")));
}

TEST(restricted_text_test, a_malformed_report_has_no_text) {
  auto results = api::json::parse(R"([null, 1, {"problems": 1}, {"problems": [1, {"reason": "ActorCrashed"}]}])");
  EXPECT_TRUE(find_restricted_text({problems_query()}, results.as_array()).empty());
}

} // namespace
} // namespace troupe::policies::inspection

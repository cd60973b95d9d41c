#include "tests/actors/scheduler/fixture.hpp"

namespace troupe::actors::scheduler {
namespace {

TEST_F(scheduler_test, a_failed_preemption_for_a_resize_is_reported_and_repeated) {
  start_empty();
  tell("nodes", {{{}, node("n1")}});
  const auto low = pod("low", wants("2", 1, "n1"));
  const auto high = pod("high", wants("3", 9, "n1").insert(1, R"("schedulerName":"default-scheduler",)"), "high-uid",
                        R"({"conditions":[{"type":"PodResizePending","status":"True","reason":"Deferred"}],
                            "containerStatuses":[{"resources":{"requests":{"cpu":"1"}}}]})");
  log.codes = {200, 500};
  tell("pods", {{{}, low}, {{}, high}});
  pass(std::chrono::seconds(1));
  EXPECT_EQ(messages("FailedScheduling"), strings{"cannot preempt pod default/low for the resize: refused"});
  pass(std::chrono::seconds(10));
  EXPECT_EQ(messages("Preempted"), strings{"Preempted by pod high-uid on node n1"});
  tell("pods", {{low, {}}});
  pass(std::chrono::seconds(10));
  EXPECT_EQ(log.calls.size(), 4U);
}

} // namespace
} // namespace troupe::actors::scheduler

#include "policies/kubelet/pod/pod_plan.hpp"
#include "policies/kubelet/pod/pod_status.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

using namespace std::chrono_literals;

const auto job = make_pod(R"({"restartPolicy":"Never","initContainers":[{"name":"prepare"}],
    "containers":[{"name":"work"},{"name":"watch","restartPolicy":"Never","restartPolicyRules":[
      {"action":"Restart","exitCodes":{"operator":"In","values":[7]}},
      {"action":"RestartAllContainers","exitCodes":{"operator":"In","values":[7,42]}}]}]})");

/// All has begun, and "watch" has ended with that code.
pod_record after(std::int32_t code) {
  auto r = sandboxed();
  r.containers["prepare"].current = ran(0, 0);
  r.containers["work"].current = runs();
  r.containers["watch"].current = ran(0, code);
  return r;
}

std::string names(const std::vector<std::string>& list) { return fmt::format("{}", fmt::join(list, " ")); }

TEST(restart_all, the_first_rule_that_fits_decides) {
  EXPECT_TRUE(could_restart_all(*job));
  EXPECT_FALSE(could_restart_all(*make_pod()));
  EXPECT_TRUE(calls_for_restart_of_all(*job, after(42)));
  EXPECT_FALSE(calls_for_restart_of_all(*job, after(7)));
  EXPECT_FALSE(calls_for_restart_of_all(*job, after(1)));
}

TEST(restart_all, everything_ends_and_begins_anew) {
  auto r = after(42);
  auto plan = plan_pod(*job, r, noon);
  EXPECT_TRUE(plan.restart_all);
  EXPECT_EQ(names(plan.kills), "work");
  EXPECT_TRUE(plan.starts.empty());
  r.restarting_all = true;
  auto during = pod_status(*job, r, noon);
  auto& told = during["conditions"].as_array().back();
  EXPECT_EQ(api::string_at(told, {"type"}), "AllContainersRestarting");
  EXPECT_EQ(api::string_at(told, {"status"}), "True");
  EXPECT_EQ(api::string_at(told, {"reason"}), "RestartAllContainersStarted");

  r.containers["work"].current = ran(0, 137);
  r.containers["work"].current.value().replaced = true;
  EXPECT_TRUE(plan_pod(*job, r, noon).kills.empty());
  begin_anew(*job, r);
  r.restarted_all = noon;
  auto status = pod_status(*job, r, noon);
  EXPECT_EQ(api::string_at(status, {"phase"}), "Running");
  auto& work = status["containerStatuses"].as_array()[1];
  EXPECT_EQ(api::string_at(work, {"state", "waiting", "reason"}), "RestartingAllContainers");
  EXPECT_EQ(api::string_at(work, {"lastState", "terminated", "reason"}), "RestartingAllContainers");
  auto& watch = status["containerStatuses"].as_array()[0];
  EXPECT_EQ(api::int_at(watch, {"lastState", "terminated", "exitCode"}), 42) << "what it ended with is to be seen";

  plan = plan_pod(*job, r, noon);
  ASSERT_EQ(plan.starts.size(), 1u) << "the init container comes first, without a pause";
  EXPECT_EQ(plan.starts[0].name, "prepare");
  EXPECT_EQ(plan.starts[0].attempt, 1u);
  r.containers["prepare"] = {};
  r.containers["prepare"].current = ran(1, 0);
  EXPECT_EQ(plan_pod(*job, r, noon).starts.size(), 2u);
}

TEST(restart_all, happens_once_a_second_at_most) {
  auto r = after(42);
  r.restarted_all = noon - 400ms;
  auto plan = plan_pod(*job, r, noon);
  EXPECT_FALSE(plan.restart_all);
  EXPECT_EQ(plan.wake, noon + 600ms);
}

TEST(restart_all, a_pod_that_was_initialized_stays_so) {
  auto status = R"({"conditions":[{"type":"Initialized","status":"True"}]})";
  auto pod = make_pod(api::json::serialize(job->spec()), "{}", status);
  auto r = after(42);
  r.containers["work"].current = ran(0, 137);
  begin_anew(*pod, r);
  auto told = pod_status(*pod, r, noon);
  for (auto& c : told["conditions"].as_array())
    if (api::string_at(c, {"type"}) == "Initialized") {
      EXPECT_EQ(api::string_at(c, {"status"}), "True");
    }
}

} // namespace
} // namespace troupe::policies::node

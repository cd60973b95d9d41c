#include "policies/controller_manager/job/job_pod.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using verdict = failure_verdict::action;

TEST(job_failure_policy, first_rule_that_fits_decides) {
  constexpr std::string_view rules =
    "{'rules':["
    "{'action':'Ignore','onPodConditions':[{'type':'DisruptionTarget','status':'True'}]},"
    "{'action':'FailJob','onExitCodes':{'containerName':'main','operator':'In','values':[3,42]}},"
    "{'action':'FailIndex','onExitCodes':{'operator':'In','values':[3]}},"
    "{'action':'Count','onExitCodes':{'operator':'NotIn','values':[5]}}]}";
  auto exited = [](std::string_view list, std::string_view name, int code) {
    return fmt::format("'{}':[{{'name':'{}','state':{{'terminated':{{'exitCode':{}}}}}}}]", list, name, code);
  };
  struct {
    std::string_view name;
    std::string status;
    verdict what;
    std::string_view message;
  } cases[] = {
      {"a disruption", "'conditions':[{'type':'DisruptionTarget','status':'True'}]", verdict::ignore, ""},
      {"no disruption", "'conditions':[{'type':'DisruptionTarget','status':'False'}]", verdict::none, ""},
      {"fatal code", exited("containerStatuses", "main", 42), verdict::fail_job,
       "Container main for pod n/p failed with exit code 42 matching FailJob rule at index 1"},
      {"the same code of another container", exited("containerStatuses", "side", 3), verdict::fail_index, ""},
      {"of an init container", exited("initContainerStatuses", "main", 3), verdict::fail_job,
       "Container main for pod n/p failed with exit code 3 matching FailJob rule at index 1"},
      {"another code", exited("containerStatuses", "main", 1), verdict::count, ""},
      {"a code that no rule names", exited("containerStatuses", "main", 5), verdict::none, ""},
      {"success is no failure", exited("containerStatuses", "main", 0), verdict::none, ""},
      {"a running container", "'containerStatuses':[{'name':'main','state':{'running':{}}}]", verdict::none, ""},
  };
  auto policy = document(rules);
  for (auto& c : cases) {
    auto pod = object(fmt::format("{{'metadata':{{'name':'p','namespace':'n'}},'status':{{{}}}}}", c.status));
    auto found = judge_failure(&policy, *pod);
    EXPECT_EQ(found.what, c.what) << c.name;
    EXPECT_EQ(found.message, c.message) << c.name;
    EXPECT_EQ(found.counts(), c.what != verdict::ignore) << c.name;
    EXPECT_EQ(judge_failure({}, *pod).what, verdict::none);
  }
}

TEST(job_failure_policy, tells_the_condition) {
  auto policy = document("{'rules':[{'action':'FailJob','onPodConditions':[{'type':'ConfigIssue','status':'True'}]}]}");
  auto pod = object("{'metadata':{'name':'p','namespace':'n'},"
                    "'status':{'conditions':[{'type':'ConfigIssue','status':'True'}]}}");
  EXPECT_EQ(judge_failure(&policy, *pod).message, "Pod n/p has condition ConfigIssue matching FailJob rule at index 0");
}

} // namespace

} // namespace troupe::policies::controllers

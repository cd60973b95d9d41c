#include "policies/controller_manager/job/job_status.hpp"
#include "tests/policies/controller_manager/job_builders.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

TEST(job_outcome, follows_from_limits_and_policies) {
  constexpr std::string_view indexed = "'completionMode':'Indexed','completions':4,";
  constexpr std::string_view fatal =
    "'podFailurePolicy':{'rules':[{'action':'FailJob','onExitCodes':{'operator':'In','values':[42]}}]}";
  auto failed = [](int index = -1, int failures = 0) {
    return make_pod("f" + std::to_string(index), "Failed", {.index = index, .exit_code = 42, .failures = failures});
  };
  auto done = [](int index) { return make_pod("s" + std::to_string(index), "Succeeded", {.index = index}); };
  struct {
    std::string_view name;
    std::string spec;
    std::string_view status;
    std::vector<api::object_ptr> pods;
    std::string_view outcome;
  } cases[] = {
      {"within the limit", "'backoffLimit':1", "", {failed()}, ""},
      {"beyond it", "'backoffLimit':0", "", {failed()}, "FailureTarget BackoffLimitExceeded"},
      {"failures of before", "'backoffLimit':3", "'failed':3", {failed()}, "FailureTarget BackoffLimitExceeded"},
      {"restarts in the pod", "'backoffLimit':2,'template':{'spec':{'restartPolicy':'OnFailure'}}", "",
       {make_pod("r", "Running", {.restarts = 2})}, "FailureTarget BackoffLimitExceeded"},
      {"fewer restarts", "'backoffLimit':2,'template':{'spec':{'restartPolicy':'OnFailure'}}", "",
       {make_pod("r", "Running", {.restarts = 1})}, ""},
      {"no restart where none is allowed", "'backoffLimit':0,'template':{'spec':{'restartPolicy':'OnFailure'}}", "",
       {make_pod("r", "Running")}, ""},
      {"a fatal exit code", std::string(fatal), "", {failed()}, "FailureTarget PodFailurePolicy"},
      {"in time", "'activeDeadlineSeconds':61", "'startTime':'2026-11-22T11:59:00Z'", {}, ""},
      {"late", "'activeDeadlineSeconds':60", "'startTime':'2026-11-22T11:59:00Z'", {},
       "FailureTarget DeadlineExceeded"},
      {"late but suspended", "'activeDeadlineSeconds':60,'suspend':true", "'startTime':'2026-11-22T11:59:00Z'", {}, ""},
      {"late but suspended until now", "'activeDeadlineSeconds':60",
       "'startTime':'2026-11-22T11:59:00Z','conditions':[{'type':'Suspended','status':'True'}]", {}, ""},
      {"one index failed, others go on", std::string(indexed) + "'backoffLimit':9,'backoffLimitPerIndex':0", "",
       {failed(1), done(0)}, ""},
      {"all indexes are through", std::string(indexed) + "'backoffLimit':9,'backoffLimitPerIndex':0",
       "'completedIndexes':'2,3'", {failed(1), done(0)}, "FailureTarget FailedIndexes"},
      {"too many indexes failed",
       std::string(indexed) + "'backoffLimit':9,'backoffLimitPerIndex':0,'maxFailedIndexes':1", "",
       {failed(1), failed(0)}, "FailureTarget MaxFailedIndexesExceeded"},
      {"indexes that are enough", std::string(indexed) + "'successPolicy':{'rules':[{'succeededIndexes':'0,2'}]}", "",
       {done(0), done(2)}, "SuccessCriteriaMet SuccessPolicy"},
      {"one of them is missing", std::string(indexed) + "'successPolicy':{'rules':[{'succeededIndexes':'0,2'}]}", "",
       {done(0), done(1)}, ""},
      {"some of them are enough",
       std::string(indexed) + "'successPolicy':{'rules':[{'succeededIndexes':'0-2','succeededCount':1}]}", "",
       {done(2)}, "SuccessCriteriaMet SuccessPolicy"},
      {"any are enough", std::string(indexed) + "'successPolicy':{'rules':[{'succeededCount':2}]}", "",
       {done(3), done(1)}, "SuccessCriteriaMet SuccessPolicy"},
      {"what is told stays", "'backoffLimit':0",
       "'conditions':[{'type':'SuccessCriteriaMet','status':'True','reason':'CompletionsReached'}]", {failed()},
       "SuccessCriteriaMet CompletionsReached"},
      {"a told failure stays", "", "'conditions':[{'type':'FailureTarget','status':'True','reason':'X'}]", {},
       "FailureTarget X"},
  };
  for (auto& c : cases) {
    auto outcome = job_outcome_of(job_census(make_job(c.spec, c.status), c.pods), noon());
    EXPECT_EQ(outcome ? fmt::format("{} {}", outcome->interim_condition(), outcome->reason) : "", c.outcome) << c.name;
  }
}

TEST(job_outcome, names_the_rule_of_success) {
  auto job = make_job("'completionMode':'Indexed','completions':4,'successPolicy':{'rules':[{'succeededCount':3},"
                      "{'succeededIndexes':'1'}]}");
  EXPECT_EQ(job_outcome_of(job_census(job, {make_pod("a", "Succeeded", {.index = 1})}), noon())->message,
            "Matched rules at index 1");
}

} // namespace

} // namespace troupe::policies::controllers

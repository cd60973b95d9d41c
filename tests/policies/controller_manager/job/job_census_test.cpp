#include "policies/controller_manager/job/job_census.hpp"
#include "tests/policies/controller_manager/job_builders.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

TEST(job_census, counts_each_pod_once) {
  job_census all(make_job("'completions':9", "'succeeded':2,'failed':1,'uncountedTerminatedPods':{'succeeded':['b'],"
                                             "'failed':['e','gone']}"),
                 {make_pod("a", "Succeeded"), make_pod("b", "Succeeded"),
                  make_pod("c", "Succeeded", {.tracked = false}), make_pod("d", "Failed"), make_pod("e", "Failed"),
                  make_pod("f", "Running"), make_pod("g", "Running", {.deleting = true})});
  EXPECT_EQ(all.succeeded, 2 + 1 + 1) << "a is new, b is noted, c is counted";
  EXPECT_EQ(all.failed, 1 + 2 + 2) << "d and g are new, e and one that is gone are noted";
  EXPECT_EQ(all.active.size(), 1u);
  EXPECT_EQ(all.terminating, 1);
}

TEST(job_census, pods_that_go_may_have_to_end_first) {
  struct {
    std::string_view spec;
    int failed;
  } cases[] = {{"'podReplacementPolicy':'TerminatingOrFailed'", 1},
               {"'podReplacementPolicy':'Failed'", 0},
               {"'podFailurePolicy':{'rules':[]}", 0}};
  for (auto& c : cases)
    EXPECT_EQ(job_census(make_job(c.spec), {make_pod("a", "Running", {.deleting = true})}).failed, c.failed) << c.spec;
}

TEST(job_census, ignored_failures_do_not_count) {
  auto job = make_job("'podFailurePolicy':{'rules':[{'action':'Ignore','onExitCodes':"
                      "{'operator':'In','values':[7]}}]}");
  job_census all(job, {make_pod("a", "Failed", {.exit_code = 7}), make_pod("b", "Failed", {.exit_code = 8})});
  EXPECT_EQ(all.failed, 1);
}

TEST(job_census, an_index_succeeds_once) {
  job_census all(make_job("'completionMode':'Indexed','completions':5", "'completedIndexes':'0,1','succeeded':2"),
                 {make_pod("a", "Succeeded", {.index = 3}), make_pod("b", "Succeeded", {.index = 3}),
                  make_pod("c", "Succeeded", {.index = 1}), make_pod("d", "Succeeded", {.index = 5}),
                  make_pod("e", "Succeeded")});
  EXPECT_EQ(all.succeeded_indexes.text(), "0,1,3");
  EXPECT_EQ(all.noted_indexes.text(), "0,1");
  EXPECT_EQ(all.succeeded, 3);
  EXPECT_FALSE(all.failed_indexes);
}

TEST(job_census, an_index_fails_after_its_own_limit) {
  auto job = make_job("'completionMode':'Indexed','completions':9,'backoffLimitPerIndex':1,'podFailurePolicy':{'rules':"
                      "[{'action':'FailIndex','onExitCodes':{'operator':'In','values':[42]}}]}",
                      "'failedIndexes':'8'");
  job_census all(job, {make_pod("a", "Failed", {.index = 0}), make_pod("b", "Failed", {.index = 1, .failures = 1}),
                       make_pod("c", "Failed", {.index = 2, .exit_code = 42}), make_pod("d", "Failed", {.index = 3}),
                       make_pod("e", "Running", {.index = 3}), make_pod("f", "Failed", {.index = 4, .seconds = 9}),
                       make_pod("g", "Failed", {.index = 4})});
  EXPECT_EQ(all.failed_indexes->text(), "1,2,8");
  std::string kept;
  for (auto& [index, pod] : all.to_replace) kept += fmt::format("{}={} ", index, pod->name());
  EXPECT_EQ(kept, "0=a 4=f ") << "3 has a new pod already";
}

TEST(job_census, knows_whose_job_it_is) {
  EXPECT_TRUE(is_own_job(*make_job("")));
  EXPECT_TRUE(is_own_job(*make_job("'managedBy':'kubernetes.io/job-controller'")));
  EXPECT_FALSE(is_own_job(*make_job("'managedBy':'example.com/other'")));
  EXPECT_FALSE(is_finished_job(*make_job("", "'conditions':[{'type':'FailureTarget','status':'True'}]")));
  EXPECT_TRUE(is_finished_job(*make_job("", "'conditions':[{'type':'Failed','status':'True'}]")));
}

TEST(job_census, an_index_keeps_its_first_result) {
  auto job = make_job("'completionMode':'Indexed','completions':9,'backoffLimitPerIndex':0",
                      "'completedIndexes':'0','failedIndexes':'1'");
  job_census all(job, {make_pod("a", "Failed", {.index = 0}), make_pod("b", "Succeeded", {.index = 1}),
                       make_pod("c", "Failed", {.index = 2}), make_pod("d", "Succeeded", {.index = 2})});
  EXPECT_EQ(all.succeeded_indexes.text(), "0,2");
  EXPECT_EQ(all.failed_indexes->text(), "1");
}

} // namespace

} // namespace troupe::policies::controllers

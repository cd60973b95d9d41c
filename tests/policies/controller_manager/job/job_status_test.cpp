#include "policies/controller_manager/job/job_status.hpp"
#include "policies/framework/controller/condition.hpp"
#include "tests/policies/controller_manager/job_builders.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

std::string released(const job_record& r) {
  std::string out;
  for (auto& pod : r.released) out += pod->name();
  return out;
}

std::string noted(const job_record& r) { return json::serialize(r.status.at("uncountedTerminatedPods")); }

std::string told(const job_record& r) {
  std::string out;
  for (auto& e : r.events) out += e.reason + " ";
  return out;
}

TEST(job_status, notes_a_pod_before_it_counts_it) {
  auto first = record_job(job_census(make_job("'completions':3"), {make_pod("a", "Succeeded"), make_pod("b", "Failed"),
                                                                   make_pod("c", "Running")}), {}, noon());
  EXPECT_EQ(noted(first), R"({"succeeded":["a"],"failed":["b"]})");
  EXPECT_EQ(released(first), "ab");
  EXPECT_EQ(api::int_at(first.status, {"succeeded"}), 0);
  EXPECT_EQ(api::string_at(first.status, {"startTime"}), "2026-11-22T12:00:00Z");

  auto job = object(json::serialize(json::object{{"metadata", {{"name", "sum"}, {"uid", "job"}}},
                                                 {"spec", {{"completions", 3}}}, {"status", first.status}}));
  auto again = record_job(job_census(job, {make_pod("a", "Succeeded"), make_pod("b", "Failed")}), {}, noon() + 5s);
  EXPECT_EQ(again.status, first.status) << "a crash before the finalizers went changes nothing";
  EXPECT_EQ(released(again), "ab");
  auto half = record_job(job_census(job, {make_pod("a", "Succeeded", {.tracked = false}), make_pod("b", "Failed")}), {},
                         noon());
  EXPECT_EQ(noted(half), R"({"failed":["b"]})");
  EXPECT_EQ(api::int_at(half.status, {"succeeded"}), 1);
  EXPECT_EQ(api::int_at(half.status, {"failed"}), 0);
  auto gone = record_job(job_census(job, {}), {}, noon());
  EXPECT_EQ(noted(gone), "{}");
  EXPECT_EQ(api::int_at(gone.status, {"failed"}), 1);
}

TEST(job_status, notes_no_more_than_fits) {
  std::vector<api::object_ptr> pods;
  for (int i = 0; i < 700; ++i) pods.push_back(make_pod("p" + std::to_string(i), "Succeeded"));
  job_progress done{.outcome = job_outcome{true, "CompletionsReached", ""}};
  auto record = record_job(job_census(make_job("'completions':700"), pods), done, noon());
  EXPECT_EQ(record.released.size(), 500u);
  EXPECT_EQ(condition(record.status, "Complete"), nullptr);
}

TEST(job_status, tells_indexes) {
  auto job = make_job("'completionMode':'Indexed','completions':5,'backoffLimitPerIndex':0");
  auto record = record_job(job_census(job, {make_pod("a", "Succeeded", {.index = 2}),
                                            make_pod("b", "Failed", {.index = 0})}), {}, noon());
  EXPECT_EQ(api::string_at(record.status, {"completedIndexes"}), "2");
  EXPECT_EQ(api::string_at(record.status, {"failedIndexes"}), "0");
  EXPECT_EQ(api::int_at(record.status, {"succeeded"}), 1);
  EXPECT_EQ(noted(record), R"({"failed":["b"]})") << "the index says that a succeeded";
}

TEST(job_status, a_failed_pod_waits_for_its_replacement) {
  auto job = make_job("'completionMode':'Indexed','completions':5,'backoffLimitPerIndex':3");
  auto failed = make_pod("a", "Failed", {.index = 2});
  EXPECT_EQ(released(record_job(job_census(job, {failed}), {}, noon())), "");
  EXPECT_EQ(released(record_job(job_census(job, {failed, make_pod("b", "Pending", {.index = 2})}), {}, noon())), "a");
}

TEST(job_status, ends_when_all_pods_have) {
  auto conditions = [](const job_record& r) {
    std::string out;
    for (auto& c : r.status.at("conditions").as_array()) out += fmt::format("{} ", api::string_at(c, {"type"}));
    return out;
  };
  job_progress progress{.terminating = 1, .outcome = job_outcome{false, "DeadlineExceeded", "late"}};
  auto job = make_job("'completions':1", "'startTime':'2026-11-22T11:00:00Z'");
  auto record = record_job(job_census(job, {make_pod("a", "Running", {.deleting = true})}), progress, noon());
  EXPECT_EQ(conditions(record), "FailureTarget ");
  EXPECT_EQ(noted(record), R"({"failed":["a"]})") << "who is stopped has failed";
  progress.terminating = 0;
  record = record_job(job_census(job, {}), progress, noon());
  EXPECT_EQ(conditions(record), "FailureTarget Failed ");
  EXPECT_EQ(condition_reason(record.status, "Failed"), "DeadlineExceeded");
  EXPECT_EQ(told(record), "DeadlineExceeded ");
  EXPECT_FALSE(record.status.contains("completionTime"));
  progress.outcome = job_outcome{true, "CompletionsReached", "enough"};
  record = record_job(job_census(job, {}), progress, noon());
  EXPECT_EQ(conditions(record), "SuccessCriteriaMet Complete ");
  EXPECT_EQ(api::string_at(record.status, {"completionTime"}), "2026-11-22T12:00:00Z");
  EXPECT_EQ(told(record), "Completed ");
}

TEST(job_status, tells_when_a_job_rests) {
  json::object status;
  auto turn = [&](bool suspended, api::time_point now) {
    auto job = object(json::serialize(json::object{{"spec", {{"suspend", suspended}}}, {"status", status}}));
    auto record = record_job(job_census(job, {}), {.scaled = true}, now);
    status = record.status;
    return told(record);
  };
  EXPECT_EQ(turn(true, noon()), "Suspended ");
  EXPECT_FALSE(status.contains("startTime"));
  EXPECT_EQ(turn(true, noon() + 1s), "");
  EXPECT_EQ(turn(false, noon() + 9s), "Resumed ");
  EXPECT_EQ(api::string_at(status, {"startTime"}), "2026-11-22T12:00:09Z");
  EXPECT_EQ(turn(false, noon() + 10s), "");
  EXPECT_EQ(condition_reason(status, "Suspended"), "JobResumed");
  EXPECT_EQ(turn(true, noon() + 11s), "Suspended ");
  EXPECT_FALSE(status.contains("startTime")) << "only a job that rests may get another start";
  status = {};
  EXPECT_EQ(turn(false, noon()), "") << "a job that never rested does not resume";
  EXPECT_FALSE(status.contains("conditions"));
}

TEST(job_status, a_slow_clock_does_not_complete_a_job_before_its_start) {
  const job_progress progress{.outcome = job_outcome{true, "CompletionsReached", "enough"}};
  const auto job = make_job("'completions':1", "'startTime':'2026-11-22T13:00:00Z'");
  const auto record = record_job(job_census(job, {}), progress, noon());
  EXPECT_EQ(api::string_at(record.status, {"completionTime"}), "2026-11-22T13:00:00Z");
}

} // namespace

} // namespace troupe::policies::controllers

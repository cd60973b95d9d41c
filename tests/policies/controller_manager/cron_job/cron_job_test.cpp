#include "policies/controller_manager/cron_job/cron_job.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

const api::group_resource all_cron_jobs{"batch", "cronjobs"}, started_jobs{"batch", "jobs"};
const api::object_key tick{"n", "tick"};

struct cron_job : testing::Test {
  world w;
  std::string default_zone = "UTC";

  void make(std::string_view spec) {
    auto body = document("{'apiVersion':'batch/v1','kind':'CronJob','metadata':{'name':'tick','namespace':'n'},'spec':{"
                         "'schedule':'*/10 * * * *','concurrencyPolicy':'Allow','jobTemplate':{'metadata':{'labels':"
                         "{'a':'b'}},'spec':{'completions':2}}}}");
    for (auto& member : document("{" + std::string(spec) + "}"))
      body["spec"].as_object()[member.key()] = member.value();
    w.put(all_cron_jobs, std::move(body));
  }
  plan next() {
    const auto zone = std::optional(absl::FixedTimeZone(330 * 60));
    return plan_cron_job({w.table(all_cron_jobs), w.table(started_jobs),
                          [&](const std::string& name) { return name == "Asia/Kolkata" ? zone : std::nullopt; },
                          default_zone},
                         tick, w.now);
  }
  void settle() {
    for (int i = 0; i < 20; ++i) {
      auto p = next();
      w.run(p);
      if (p.batches.empty()) return;
    }
    FAIL() << "there is no end: " << steps_of(next());
  }
  void pass(api::duration time) {
    w.now += time;
    settle();
  }
  /// Minutes after noon of the starts whose jobs are there.
  std::string jobs() {
    std::string out;
    for (auto& key : w.keys(started_jobs)) {
      auto time = api::parse_time(
        api::string_at(w.table(started_jobs).find(key)->annotations(), {scheduled_time_key}));
      out += fmt::format("{}{}", out.empty() ? "" : " ", (*time - noon()) / 1min);
    }
    return out;
  }
  const json::object& status() { return w.table(all_cron_jobs).find(tick)->status(); }
  std::size_t active() {
    auto* all = api::array_at(status(), {"active"});
    return all ? all->size() : 0;
  }
  void finish_jobs(std::string_view how) {
    for (auto& key : w.keys(started_jobs))
      w.edit(started_jobs, key, [&](json::object& body) {
        body["status"] =
          document(fmt::format("{{'conditions':[{{'type':'{}','status':'True'}}],'completionTime':'{}'}}", how,
                               api::format_time(w.now)));
      });
  }
};

TEST_F(cron_job, the_default_zone_applies_without_a_time_zone) {
  default_zone = "Asia/Kolkata";
  make("'schedule':'0 18 * * *'");
  pass(31min);
  EXPECT_EQ(jobs(), "30");
}

TEST_F(cron_job, a_missing_default_zone_is_reported_and_replaced_by_utc) {
  default_zone = "Europe/Kyiv";
  make("'schedule':'30 12 * * *'");
  EXPECT_EQ(next().events.at(0).reason, "UnknownTimeZone");
  pass(31min);
  EXPECT_EQ(jobs(), "30");
}

TEST_F(cron_job, starts_jobs_when_their_time_has_come) {
  make("");
  EXPECT_EQ(next().requeue_after, 30s) << "the wall clock may jump before the next start";
  pass(10min - 20s);
  EXPECT_EQ(next().requeue_after, 20s + 100ms);
  pass(20s);
  EXPECT_EQ(jobs(), "10");
  auto job = w.table(started_jobs).find(w.keys(started_jobs).at(0));
  EXPECT_EQ(job->name(), "tick-29922490");
  EXPECT_EQ(api::string_at(job->labels(), {"a"}), "b");
  EXPECT_EQ(api::int_at(job->spec(), {"completions"}), 2);
  EXPECT_EQ(api::string_at(*job->controller_owner(), {"kind"}), "CronJob");
  EXPECT_EQ(active(), 1u);
  EXPECT_EQ(api::string_at(status(), {"lastScheduleTime"}), "2026-11-22T12:10:00Z");
  EXPECT_EQ(w.events, std::vector<std::string>{"Normal SuccessfulCreate Created job tick-29922490"});
  pass(9min);
  EXPECT_EQ(jobs(), "10");
  pass(31min);
  EXPECT_EQ(jobs(), "10 50") << "missed starts are not made up for";
  finish_jobs("Complete");
  settle();
  EXPECT_EQ(active(), 0u);
  EXPECT_EQ(api::string_at(status(), {"lastSuccessfulTime"}), "2026-11-22T12:50:00Z");
}

TEST_F(cron_job, a_crash_between_job_and_status_makes_no_second_job) {
  make("");
  w.now += 10min;
  auto p = next();
  ASSERT_EQ(steps_of(p), "create jobs.batch/tick-29922490; update cronjobs.batch/tick status");
  p.batches.pop_back();
  w.run(p);
  EXPECT_EQ(steps_of(next()), "update cronjobs.batch/tick status");
}

TEST_F(cron_job, has_one_job_a_minute) {
  make("'schedule':'@every 20s'");
  for (int i = 0; i < 3; ++i) pass(20s);
  EXPECT_EQ(w.keys(started_jobs).size(), 2u);
  EXPECT_EQ(w.events.size(), 2u);
  EXPECT_EQ(api::string_at(status(), {"lastScheduleTime"}), "2026-11-22T12:01:00Z");
}

TEST_F(cron_job, runs_side_by_side_only_if_permitted) {
  struct {
    std::string_view policy, jobs;
    std::size_t active;
  } cases[] = {{"Allow", "10 20", 2}, {"Forbid", "10", 1}, {"Replace", "20", 1}};
  for (auto& c : cases) {
    w = {};
    make(fmt::format("'concurrencyPolicy':'{}'", c.policy));
    pass(10min);
    pass(10min);
    EXPECT_EQ(jobs(), c.jobs) << c.policy;
    EXPECT_EQ(active(), c.active) << c.policy;
  }
}

TEST_F(cron_job, a_start_that_was_forbidden_is_made_when_the_job_before_it_ends) {
  make("'concurrencyPolicy':'Forbid'");
  pass(10min);
  pass(15min);
  EXPECT_EQ(jobs(), "10");
  finish_jobs("Complete");
  settle();
  EXPECT_EQ(jobs(), "10 20");
}

TEST_F(cron_job, does_not_start_when_it_is_late_suspended_or_going) {
  make("'startingDeadlineSeconds':60");
  pass(12min);
  EXPECT_EQ(jobs(), "");
  pass(8min + 30s);
  EXPECT_EQ(jobs(), "20");
  w = {};
  make("'suspend':true");
  pass(1h);
  EXPECT_EQ(jobs(), "");
  w = {};
  make("");
  w.edit(all_cron_jobs, tick, [](json::object& body) { body["metadata"].as_object()["deletionTimestamp"] = "x"; });
  pass(1h);
  EXPECT_EQ(jobs(), "");
}

TEST_F(cron_job, keeps_its_zone) {
  make("'schedule':'0 18 * * *','timeZone':'Asia/Kolkata'");
  pass(1h);
  EXPECT_EQ(jobs(), "30");
  EXPECT_EQ(api::string_at((*w.table(started_jobs).begin())->annotations(), {scheduled_time_key}),
            "2026-11-22T18:00:00+05:30");
  w = {};
  make("'timeZone':'Nowhere'");
  w.run(next());
  EXPECT_EQ(w.events.at(0), "Warning UnknownTimeZone invalid timeZone: \"Nowhere\": unknown time zone Nowhere");
}

TEST_F(cron_job, tells_when_many_starts_were_missed) {
  make("'schedule':'* * * * *'");
  pass(101min);
  EXPECT_EQ(jobs(), "101");
  EXPECT_TRUE(w.events.at(0).starts_with("Warning TooManyMissedTimes too many missed start times.")) << w.events[0];
}

TEST_F(cron_job, removes_old_jobs) {
  make("'successfulJobsHistoryLimit':1");
  for (int i = 0; i < 3; ++i) {
    pass(10min);
    finish_jobs("Complete");
    settle();
  }
  EXPECT_EQ(jobs(), "30");
  EXPECT_EQ(w.events.back(), "Normal SuccessfulDelete Deleted job tick-29922500");
}

TEST_F(cron_job, a_schedule_that_no_date_matches_causes_a_warning) {
  make("'schedule':'0 4 31 4 *'");
  settle();
  EXPECT_EQ(w.events,
            std::vector<std::string>{"Warning InvalidSchedule invalid schedule: 0 4 31 4 * : no date matches it"});
  EXPECT_FALSE(next().requeue_after);
  make("'schedule':'0 4 29 2 *'");
  EXPECT_TRUE(next().events.empty());
}

} // namespace

} // namespace troupe::policies::controllers

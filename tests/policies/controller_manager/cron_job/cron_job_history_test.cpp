#include "policies/controller_manager/cron_job/cron_job.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

/// The Job of the start so many minutes after noon.
api::object_ptr job_of_start(int minute, std::string_view how = "") {
  auto start = noon() + std::chrono::minutes(minute);
  auto name = fmt::format("tick-{}", std::chrono::floor<std::chrono::minutes>(start).time_since_epoch().count());
  auto conditions = how.empty() ? "" : fmt::format("'conditions':[{{'type':'{}','status':'True'}}],", how);
  return object(fmt::format("{{'metadata':{{'name':'{0}','uid':'{1}','annotations':{{'{2}':'{3}'}}}},'status':{{{4}"
                            "'startTime':'{3}','completionTime':'{3}'}}}}",
                            name, minute, scheduled_time_key, api::format_time(start), conditions));
}

api::object_ptr make_cron_job(std::string_view status = "") {
  return object(fmt::format("{{'metadata':{{'name':'tick'}},'spec':{{'successfulJobsHistoryLimit':2,"
                            "'failedJobsHistoryLimit':0}},'status':{{{}}}}}", status));
}

std::string reasons_of(const cron_job_history& h) {
  std::string out;
  for (auto& e : h.events) out += e.reason + " ";
  return out;
}

TEST(cron_job_history, follows_jobs) {
  auto h = history_of(make_cron_job("'active':[{'uid':'1','name':'a'},{'uid':'2','name':'b'},{'uid':'x','name':'c'}],"
                                    "'lastSuccessfulTime':'2026-11-22T12:00:00Z'"),
                      {job_of_start(1, "Complete"), job_of_start(2), job_of_start(3),
                       object("{'metadata':{'name':'by-hand','uid':'h'}}")});
  EXPECT_EQ(reasons_of(h), "SawCompletedJob MissingJob UnexpectedJob ");
  EXPECT_EQ(h.events[0].message, "Saw completed job: a, condition: Complete");
  std::string uids;
  for (auto& r : h.status.at("active").as_array()) uids += fmt::format("{} ", api::string_at(r, {"uid"}));
  EXPECT_EQ(uids, "2 3 ");
  EXPECT_EQ(h.active.size(), 2u);
  EXPECT_EQ(api::string_at(h.status, {"lastScheduleTime"}), "2026-11-22T12:03:00Z");
  EXPECT_EQ(api::string_at(h.status, {"lastSuccessfulTime"}), "2026-11-22T12:01:00Z");
}

TEST(cron_job_history, keeps_the_latest) {
  auto h = history_of(make_cron_job(), {job_of_start(4, "Complete"), job_of_start(1, "Complete"),
                                        job_of_start(3, "Complete"), job_of_start(2, "Failed"), job_of_start(5)});
  std::string uids;
  for (auto& job : h.surplus) uids += fmt::format("{} ", job->uid());
  EXPECT_EQ(uids, "1 2 ");
}

} // namespace

} // namespace troupe::policies::controllers

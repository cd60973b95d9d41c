#include "actors/controller_manager/bindings.hpp"
#include "tests/support/api_fixture.hpp"
#include <fmt/format.h>

namespace troupe::actors::controller {
namespace {

using namespace std::chrono_literals;
const apiserver::resource_path jobs_path{"batch", "v1", "jobs"}, cron_jobs_path{"batch", "v1", "cronjobs"};

struct job_test : api_fixture {
  void begin(std::string_view spec) {
    start_api();
    own(sys.spawn(controller, service_account(), env, dir, controller_config{}));
    own(sys.spawn(controller, job(), env, dir, controller_config{}));
    pass(500ms);
    auto made = call(apiserver::create(apiserver::admin(), jobs_path, object(fmt::format(
      R"({{"apiVersion":"batch/v1","kind":"Job","metadata":{{"name":"sum","namespace":"a"}},"spec":{{{},)"
      R"("template":{{"spec":{{"restartPolicy":"Never","containers":[{{"name":"m","image":"i:1"}}]}}}}}}}})", spec))));
    ASSERT_EQ(made.code, 201) << made.message();
    pass(2s);
  }
  std::vector<object_handle> all_pods() { return call(apiserver::list(apiserver::admin(), pods, "a")).items; }
  /// As a kubelet reports the end of all pods that it runs.
  void end_all(std::string_view phase) {
    for (auto& pod : all_pods()) {
      auto now = api::string_at(pod->status(), {"phase"});
      if (now == "Succeeded" || now == "Failed") continue;
      auto body = controllers::editable(*pod);
      body["status"].as_object()["phase"] = phase;
      auto r = call(apiserver::update(apiserver::admin(), pods, body, "status"));
      EXPECT_EQ(r.code, 200) << r.message();
    }
    pass(2s);
  }
  object_handle sum() { return call(apiserver::get(apiserver::admin(), jobs_path, {"a", "sum"})).object; }
  std::string conditions() {
    std::string out;
    if (auto* all = api::array_at(sum()->status(), {"conditions"}))
      for (auto& c : *all) out += fmt::format("{} ", api::string_at(c, {"type"}));
    return out;
  }
};

TEST_F(job_test, the_server_takes_what_the_controller_writes) {
  begin(R"("completionMode":"Indexed","parallelism":2,"completions":3)");
  ASSERT_EQ(all_pods().size(), 2u);
  EXPECT_TRUE(all_pods()[0]->name().starts_with("sum-0-"));
  EXPECT_EQ(api::string_at(all_pods()[0]->labels(), {"job-name"}), "sum");
  end_all("Succeeded");
  EXPECT_EQ(conditions(), "");
  end_all("Succeeded");
  EXPECT_EQ(conditions(), "SuccessCriteriaMet Complete ");
  EXPECT_EQ(api::string_at(sum()->status(), {"completedIndexes"}), "0-2");
  EXPECT_EQ(api::int_at(sum()->status(), {"succeeded"}), 3);
  for (auto& pod : all_pods()) EXPECT_FALSE(pod->metadata().contains("finalizers"));
}

TEST_F(job_test, failures_are_counted_and_waited_after) {
  begin(R"("backoffLimit":1)");
  end_all("Failed");
  EXPECT_EQ(api::int_at(sum()->status(), {"failed"}), 1);
  EXPECT_EQ(all_pods().size(), 1u);
  pass(10s);
  EXPECT_EQ(all_pods().size(), 2u);
  end_all("Failed");
  EXPECT_EQ(conditions(), "FailureTarget Failed ");
  EXPECT_EQ(api::int_at(sum()->status(), {"failed"}), 2);
}

TEST_F(job_test, a_job_that_is_gone_holds_no_pod) {
  begin(R"("parallelism":2,"completions":2)");
  auto removed = call(apiserver::remove(apiserver::admin(), jobs_path, {"a", "sum"},
                                        object(R"({"propagationPolicy":"Background"})")));
  EXPECT_EQ(removed.code, 200) << removed.message();
  pass(10s);
  ASSERT_EQ(all_pods().size(), 2u) << "to remove them is the garbage collector's work";
  for (auto& pod : all_pods()) EXPECT_FALSE(pod->metadata().contains("finalizers"));
}

TEST_F(job_test, a_cron_job_starts_jobs) {
  start_api();
  for (auto make : {service_account, job, +[] { return cron_job("UTC"); }})
    own(sys.spawn(controller, make(), env, dir, controller_config{}));
  pass(500ms);
  auto made = call(apiserver::create(apiserver::admin(), cron_jobs_path, object(
    R"({"apiVersion":"batch/v1","kind":"CronJob","metadata":{"name":"tick","namespace":"a"},"spec":{"schedule":)"
    R"("*/5 * * * *","timeZone":"UTC","jobTemplate":{"spec":{"template":{"spec":{"restartPolicy":"Never",)"
    R"("containers":[{"name":"m","image":"i:1"}]}}}}}})")));
  ASSERT_EQ(made.code, 201) << made.message();
  auto tick = [&] { return call(apiserver::get(apiserver::admin(), cron_jobs_path, {"a", "tick"})).object; };
  pass(5min);
  pass(2s);
  EXPECT_EQ(all_pods().size(), 1u);
  ASSERT_TRUE(api::array_at(tick()->status(), {"active"}));
  EXPECT_EQ(api::array_at(tick()->status(), {"active"})->size(), 1u);
  end_all("Succeeded");
  EXPECT_FALSE(tick()->status().contains("active"));
  EXPECT_TRUE(tick()->status().contains("lastScheduleTime"));
  EXPECT_TRUE(tick()->status().contains("lastSuccessfulTime"));
}

} // namespace
} // namespace troupe::actors::controller

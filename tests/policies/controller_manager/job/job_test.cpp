#include "policies/controller_manager/job/job.hpp"
#include "policies/controller_manager/job/job_pod.hpp"
#include "policies/framework/controller/condition.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

const api::group_resource all_jobs{"batch", "jobs"}, job_pods{"", "pods"};
const api::object_key sum{"n", "sum"};

struct job_controller : testing::Test {
  world w;
  job_memory memory;

  void make(std::string_view spec) {
    auto body = document("{'apiVersion':'batch/v1','kind':'Job','metadata':{'name':'sum','namespace':'n'},'spec':{"
                         "'selector':{'matchLabels':{'a':'b'}},'template':{'metadata':{'labels':{'a':'b'}},'spec':{"
                         "'restartPolicy':'Never','containers':[{'name':'c','image':'i'}]}}}}");
    for (auto& member : document("{" + std::string(spec) + "}"))
      body["spec"].as_object()[member.key()] = member.value();
    w.put(all_jobs, std::move(body));
  }
  plan next() { return plan_job({w.table(all_jobs), w.table(job_pods)}, sum, memory, w.now); }
  /// Plans until nothing is to be done; no pod changes by itself.
  void settle() {
    for (int i = 0; i < 50; ++i) {
      auto p = next();
      if (p.batches.empty()) return;
      w.run(p);
    }
    FAIL() << "there is no end: " << steps_of(next());
  }
  void set_phase(const api::object_key& pod, std::string_view phase, int exit_code = 0) {
    w.edit(job_pods, pod, [&](json::object& body) {
      body["status"] = json::object{{"phase", phase}};
      if (phase == "Running") return;
      json::array containers;
      containers.push_back(json::object{{"name", "c"}, {"state", {{"terminated", {{"exitCode", exit_code},
                                                                  {"finishedAt", api::format_time(w.now)}}}}}});
      body["status"].as_object()["containerStatuses"] = std::move(containers);
    });
  }
  std::vector<api::object_key> active() {
    std::vector<api::object_key> out;
    for (auto& key : w.keys(job_pods)) {
      auto phase = api::string_at(w.table(job_pods).find(key)->status(), {"phase"});
      if (phase.empty() || phase == "Running") out.push_back(key);
    }
    return out;
  }
  void end_all(std::string_view phase, int exit_code = 0) {
    for (auto& key : active()) set_phase(key, phase, exit_code);
    settle();
  }
  const json::object& status() { return w.table(all_jobs).find(sum)->status(); }
  std::int64_t count(std::string_view field) { return api::int_at(status(), {field}); }
  std::string conditions() {
    std::string out;
    if (auto* all = api::array_at(status(), {"conditions"}))
      for (auto& c : *all)
        out += fmt::format("{}{}={}", out.empty() ? "" : " ", api::string_at(c, {"type"}),
                           api::string_at(c, {"reason"}));
    return out;
  }
  std::size_t tracked() {
    std::size_t out = 0;
    for (auto& pod : w.table(job_pods)) out += is_tracked(*pod);
    return out;
  }
};

TEST_F(job_controller, runs_pods_until_enough_succeeded) {
  make("'parallelism':2,'completions':3");
  EXPECT_EQ(steps_of(next()), "create pods/; create pods/; update jobs.batch/sum status");
  settle();
  EXPECT_EQ(count("active"), 2);
  EXPECT_EQ(api::string_at(status(), {"startTime"}), "2026-11-22T12:00:00Z");
  end_all("Succeeded");
  EXPECT_EQ(count("succeeded"), 2);
  EXPECT_EQ(count("active"), 1);
  EXPECT_EQ(conditions(), "");
  end_all("Succeeded");
  EXPECT_EQ(conditions(), "SuccessCriteriaMet=CompletionsReached Complete=CompletionsReached");
  EXPECT_EQ(count("succeeded"), 3);
  EXPECT_EQ(count("active"), 0);
  EXPECT_EQ(w.table(job_pods).size(), 3u) << "they stay for their logs";
  EXPECT_EQ(tracked(), 0u);
  EXPECT_EQ(w.events.back(), "Normal Completed Job completed");
  EXPECT_TRUE(memory.empty());
}

TEST_F(job_controller, the_end_of_a_pod_is_noted_before_it_may_go) {
  make("'completions':1");
  settle();
  set_phase(active().at(0), "Succeeded");
  auto p = next();
  auto pod = w.keys(job_pods).at(0).name;
  EXPECT_EQ(steps_of(p), "update jobs.batch/sum status; update pods/" + pod);
  p.batches.pop_back();
  w.run(p);
  EXPECT_EQ(steps_of(next()), "update pods/" + pod) << "after a crash in between";
  settle();
  EXPECT_EQ(count("succeeded"), 1);
}

TEST_F(job_controller, failed_pods_are_replaced_slowly_up_to_the_limit) {
  make("'completions':1,'backoffLimit':2");
  settle();
  std::string waits;
  for (int i = 0; i < 2; ++i) {
    end_all("Failed", 1);
    auto wait = next().requeue_after;
    ASSERT_TRUE(wait);
    waits += fmt::format("{} ", std::chrono::duration_cast<std::chrono::seconds>(*wait).count());
    EXPECT_TRUE(active().empty());
    w.now += *wait;
    settle();
    EXPECT_EQ(active().size(), 1u);
  }
  EXPECT_EQ(waits, "10 20 ");
  end_all("Failed", 1);
  EXPECT_EQ(conditions(), "FailureTarget=BackoffLimitExceeded Failed=BackoffLimitExceeded");
  EXPECT_EQ(count("failed"), 3);
  EXPECT_EQ(tracked(), 0u);
  EXPECT_EQ(w.events.back(), "Warning BackoffLimitExceeded Job has reached the specified backoff limit");
}

TEST_F(job_controller, indexes_are_worked_off) {
  make("'completionMode':'Indexed','parallelism':2,'completions':3");
  settle();
  std::string names;
  for (auto& pod : active()) names += pod.name.substr(0, 6) + " ";
  EXPECT_EQ(names, "sum-0- sum-1- ");
  end_all("Succeeded");
  EXPECT_EQ(api::string_at(status(), {"completedIndexes"}), "0,1");
  end_all("Succeeded");
  EXPECT_EQ(api::string_at(status(), {"completedIndexes"}), "0-2");
  EXPECT_EQ(conditions(), "SuccessCriteriaMet=CompletionsReached Complete=CompletionsReached");
}

TEST_F(job_controller, an_index_takes_its_failures_along) {
  make("'completionMode':'Indexed','parallelism':2,'completions':2,'backoffLimit':99,'backoffLimitPerIndex':1");
  settle();
  set_phase(active().at(0), "Failed", 1);
  set_phase(active().at(0), "Succeeded");
  settle();
  EXPECT_EQ(tracked(), 1u) << "the failed pod waits for the next one";
  w.now += 10s;
  settle();
  ASSERT_EQ(active().size(), 1u);
  EXPECT_EQ(index_failures_of(*w.table(job_pods).find(active()[0])).counted, 1);
  end_all("Failed", 1);
  EXPECT_EQ(conditions(), "FailureTarget=FailedIndexes Failed=FailedIndexes");
  EXPECT_EQ(api::string_at(status(), {"failedIndexes"}), "0");
  EXPECT_EQ(count("failed"), 2);
  EXPECT_EQ(count("succeeded"), 1);
}

TEST_F(job_controller, the_deadline_stops_all) {
  make("'parallelism':2,'completions':2,'activeDeadlineSeconds':30");
  settle();
  EXPECT_EQ(next().requeue_after, 30s);
  w.now += 30s;
  w.run(next());
  EXPECT_EQ(count("active"), 0);
  EXPECT_EQ(count("terminating"), 2);
  EXPECT_EQ(conditions(), "FailureTarget=DeadlineExceeded");
  settle();
  EXPECT_EQ(conditions(), "FailureTarget=DeadlineExceeded Failed=DeadlineExceeded");
  EXPECT_EQ(count("failed"), 2);
}

TEST_F(job_controller, a_suspended_job_has_no_pods_and_no_failures) {
  make("'parallelism':2,'completions':2");
  settle();
  auto suspend = [&](bool on) {
    w.edit(all_jobs, sum, [&](json::object& body) { body["spec"].as_object()["suspend"] = on; });
    settle();
  };
  suspend(true);
  EXPECT_EQ(conditions(), "Suspended=JobSuspended");
  EXPECT_EQ(w.table(job_pods).size(), 0u);
  EXPECT_EQ(count("failed"), 0);
  w.now += 1h;
  suspend(false);
  EXPECT_EQ(conditions(), "Suspended=JobResumed");
  EXPECT_EQ(count("active"), 2);
  EXPECT_EQ(api::string_at(status(), {"startTime"}), "2026-11-22T13:00:00Z");
}

TEST_F(job_controller, counts_although_it_cannot_make_pods) {
  make("'parallelism':2,'completions':4");
  settle();
  w.failures[job_pods] = "quota";
  for (auto& key : active()) set_phase(key, "Succeeded");
  for (int i = 0; i < 5; ++i) w.run(next());
  EXPECT_EQ(count("succeeded"), 2);
  EXPECT_EQ(count("active"), 0);
  EXPECT_EQ(tracked(), 0u);
  w.failures.clear();
  settle();
  EXPECT_EQ(count("active"), 2);
}

TEST_F(job_controller, adopts_and_releases) {
  make("'parallelism':0,'completions':1");
  w.put(job_pods, document("{'metadata':{'name':'orphan','namespace':'n','labels':{'a':'b'}}}"));
  w.run(next());
  auto orphan = [&] { return w.table(job_pods).find({"n", "orphan"}); };
  EXPECT_TRUE(orphan()->controller_owner());
  EXPECT_TRUE(is_tracked(*orphan()));
  w.edit(job_pods, {"n", "orphan"}, [](json::object& body) { body["metadata"].as_object().erase("labels"); });
  w.run(next());
  EXPECT_FALSE(orphan()->controller_owner());
  EXPECT_FALSE(is_tracked(*orphan()));
}

TEST_F(job_controller, a_finished_job_lives_as_long_as_it_says) {
  make("'completions':0,'ttlSecondsAfterFinished':60");
  settle();
  EXPECT_EQ(conditions(), "SuccessCriteriaMet=CompletionsReached Complete=CompletionsReached");
  EXPECT_EQ(next().requeue_after, 60s);
  w.now += 60s;
  auto p = next();
  EXPECT_EQ(steps_of(p), "remove jobs.batch/sum");
  EXPECT_EQ(p.batches[0][0].policy, propagation::foreground);
}

TEST_F(job_controller, leaves_others_alone) {
  make("'managedBy':'example.com/other'");
  EXPECT_TRUE(next().idle());
  EXPECT_TRUE(plan_job({w.table(all_jobs), w.table(job_pods)}, {"n", "none"}, memory, w.now).idle());
}

TEST_F(job_controller, a_job_that_is_deleted_lets_its_pods_go) {
  make("'parallelism':2,'completions':2");
  settle();
  w.edit(all_jobs, sum, [](json::object& body) {
    body["metadata"].as_object()["deletionTimestamp"] = "2026-11-22T12:00:00Z";
  });
  settle();
  EXPECT_EQ(tracked(), 0u);
  EXPECT_EQ(active().size(), 2u) << "that is the garbage collector's work";
}

} // namespace

} // namespace troupe::policies::controllers

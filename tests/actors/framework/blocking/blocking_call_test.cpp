#include "actors/framework/base/spawn.hpp"
#include "actors/framework/blocking/blocking_call.hpp"
#include "actors/framework/blocking/task_lanes.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors {
namespace {

struct blocking_caller_state {
  static inline const char* name = "caller";
  task_lanes lanes;
};

struct blocking_call_test : actor_fixture {
  using caller = stateful<blocking_caller_state, task_actor::base>;
  std::string log;

  task<> job(caller& owner, std::string name) {
    log += name + "< ";
    auto work = [name] { return name == "bad" ? throw std::runtime_error("broken") : name + "> "; };
    const auto result = co_await blocking_call(owner.core(), *env, std::chrono::seconds(1), std::move(work));
    log += result;
  }

  task<> job_in_lane(caller& owner, std::string lane, std::string name) {
    try {
      co_await owner.state.lanes.run(std::move(lane), job(owner, std::move(name)));
    } catch (const std::runtime_error& error) {
      log += std::string(error.what()) + " ";
    }
  }

  /// Returns when the first job of each lane has started.
  task_actor submit(const std::vector<std::pair<std::string, std::string>>& jobs) {
    auto owner = own(sys.spawn([this, jobs](caller* actor) {
      for (const auto& [lane, name] : jobs)
        start_task(job_in_lane(*actor, lane, name));
      return no_messages();
    }));
    while (log.empty() && sched.try_run_once()) {
    }
    return owner;
  }
};

TEST_F(blocking_call_test, jobs_of_one_lane_take_turns_and_other_lanes_do_not_wait) {
  submit({{"x", "a"}, {"x", "b"}, {"y", "c"}});
  EXPECT_EQ(log, "a< c< ");
  run();
  EXPECT_EQ(log, "a< c< a> b< c> b> ");
}

TEST_F(blocking_call_test, an_exception_reaches_the_caller_and_frees_the_lane) {
  submit({{"x", "bad"}, {"x", "b"}});
  run();
  EXPECT_EQ(log, "bad< b< broken b> ");
}

TEST_F(blocking_call_test, an_actor_that_stops_abandons_its_running_and_waiting_jobs) {
  caf::anon_send_exit(submit({{"x", "a"}, {"x", "b"}}), caf::exit_reason::kill);
  run();
  EXPECT_EQ(log, "a< ");
}

} // namespace
} // namespace troupe::actors

#include "actors/framework/base/burst.hpp"
#include "actors/framework/base/spawn.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

struct counter_state { static inline const char* name = "counter"; };
caf::behavior counter(stateful<counter_state>*, int* sum) { return {[=](int x) { *sum += x; }}; }

struct burst_test : testing::Test {
  struct config : caf::actor_system_config {
    config() { set("scheduler.policy", caf::atom("testing")); }
  } cfg;
  caf::actor_system sys{cfg};
  caf::scheduler::test_coordinator& workers = dynamic_cast<caf::scheduler::test_coordinator&>(sys.scheduler());
  int first = 0, second = 0;
  caf::actor one = sys.spawn(counter, &first), other = sys.spawn(counter, &second);

  burst_test() { run(); }
  void run() { while (workers.try_run_once()) {} }
};

TEST_F(burst_test, receivers_wake_together_when_nothing_more_comes) {
  burst messages(sys);
  messages.send(one, 1);
  messages.send(other, 2);
  messages.send(one, 3);
  EXPECT_FALSE(workers.has_job());
  messages.end();
  run();
  EXPECT_EQ(std::pair(first, second), std::pair(4, 2));
}

TEST_F(burst_test, a_long_one_is_worked_on_before_its_end) {
  burst messages(sys);
  for (int i = 0; i < 20; ++i) messages.send(one, 1);
  run();
  EXPECT_GE(first, 8);
  messages.end();
  run();
  EXPECT_EQ(first, 20);
}

TEST_F(burst_test, nothing_is_left_behind) {
  burst(sys).send(one, 1);
  run();
  EXPECT_EQ(first, 1);
}

} // namespace
} // namespace troupe::actors

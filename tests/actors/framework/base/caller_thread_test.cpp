#include "actors/framework/base/caller_thread.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/spawn.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

/// Counts down, and gives each number to the other one.
struct player_state { static inline const char* name = "player"; };
caf::behavior player(stateful<player_state>* self, int* last) {
  return {[=](caf::actor other, int left) {
    *last = left;
    if (left > 0) self->send(other, caf::actor(self), left - 1);
  }};
}
caf::behavior adder(stateful<player_state>*) { return {[](int x) { return x + 1; }}; }
caf::behavior asker(stateful<player_state>* self, caf::actor other, int* answer) {
  return {[=](start_atom) {
    self->request(other, std::chrono::seconds(1), 41).then([=](int x) {
      *answer = x;
      self->quit();
    });
  }};
}

struct caller_thread_test : testing::Test {
  struct config : caf::actor_system_config {
    config() { set("scheduler.policy", caf::atom("testing")); }
  } cfg;
  caf::actor_system sys{cfg};
  caf::scheduler::test_coordinator& workers = dynamic_cast<caf::scheduler::test_coordinator&>(sys.scheduler());
  int last = -1;

  caf::actor made(caf::actor a) {
    while (workers.try_run_once()) {}
    return a;
  }
  ~caller_thread_test() override {
    while (workers.try_run_once()) {}
    workers.clock().cancel_all();
  }
};

TEST_F(caller_thread_test, an_answer_is_there_when_send_returns_and_who_ends_is_gone) {
  auto other = made(sys.spawn(adder));
  auto one = made(sys.spawn(asker, other, &last));
  caf::actor_addr address = caf::actor_cast<caf::actor_addr>(one);
  caller_thread(sys).send(one, start_atom::value);
  EXPECT_EQ(last, 42);
  EXPECT_FALSE(workers.has_job());
  one = nullptr;
  EXPECT_EQ(caf::actor_cast<caf::actor>(address), nullptr) << "no reference is left behind";
}

TEST_F(caller_thread_test, who_is_not_asked_goes_to_the_workers) {
  auto third = made(sys.spawn(player, &last));
  int told = -1;
  auto herald = made(sys.spawn([=](caf::event_based_actor* self) -> caf::behavior {
    return {[=](caf::actor second) { self->send(second, third); }};
  }));
  auto second = made(sys.spawn([=, &told](caf::event_based_actor* self) -> caf::behavior {
    return {[=, &told](caf::actor next) {
      told = 1;
      self->send(next, caf::actor(self), 0);
    }};
  }));
  caller_thread(sys).send(herald, second);
  EXPECT_EQ(told, 1);
  EXPECT_EQ(last, -1);
  EXPECT_TRUE(workers.has_job());
}

TEST_F(caller_thread_test, work_without_an_end_goes_to_the_workers) {
  auto one = made(sys.spawn(player, &last)), other = made(sys.spawn(player, &last));
  caller_thread(sys).send(one, other, 1000);
  EXPECT_GT(last, 0);
  EXPECT_TRUE(workers.has_job());
  while (workers.try_run_once()) {}
  EXPECT_EQ(last, 0);
}

} // namespace
} // namespace troupe::actors

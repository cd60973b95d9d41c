#include "actors/framework/base/deadlines.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/response_promise.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

struct plain_state { static inline const char* name = "plain"; };
/// Answers numbers, and nothing else.
caf::behavior mute(stateful<plain_state>* self) {
  auto kept = std::make_shared<std::vector<caf::response_promise>>();
  return {[=](start_atom) { return kept->emplace_back(self->make_response_promise()); }, [](int x) { return x; }};
}

struct deadlines_test : testing::Test {
  struct config : caf::actor_system_config {
    config() { set("scheduler.policy", caf::atom("testing")); }
  } cfg;
  caf::actor_system sys{cfg};
  caf::scheduler::test_coordinator& sched = dynamic_cast<caf::scheduler::test_coordinator&>(sys.scheduler());
  std::vector<std::string> heard; ///< what came, with the millisecond
  std::chrono::milliseconds passed{0};

  std::vector<caf::actor> living;
  caf::actor other = living.emplace_back(sys.spawn(mute));

  void run() { while (sched.try_run_once()) {} }
  void pass(std::chrono::milliseconds time) {
    sched.clock().advance_time(time);
    passed += time;
    run();
  }
  void hear(const std::string& what) { heard.push_back(what + "@" + std::to_string(passed.count())); }

  /// Runs `action` in an actor that lives on.
  void asker(std::function<void(stateful<plain_state>*)> action) {
    auto made = sys.spawn([=](stateful<plain_state>* self) -> caf::behavior {
      return {[=](start_atom) { action(self); }};
    });
    actors::notify(made, start_atom::value);
    run();
    living.push_back(made);
  }
  auto late(std::string who) {
    return [this, who = std::move(who)](const caf::error& e) {
      hear(who + (e == caf::sec::request_timeout ? "" : ": " + to_string(e)));
    };
  }
  ~deadlines_test() override {
    for (auto& each : living) caf::anon_send_exit(each, caf::exit_reason::kill);
    run();
    sched.clock().cancel_all();
  }
};

TEST_F(deadlines_test, each_request_fails_when_its_own_time_is_over) {
  asker([&](auto* self) {
    for (auto time : {300ms, 100ms, 200ms, 300ms})
      self->request(other, time, start_atom::value).then([] {}, late(std::to_string(time.count())));
  });
  for (int i = 0; i < 8; ++i) pass(50ms);
  EXPECT_EQ(heard, (std::vector<std::string>{"100@100", "200@200", "300@300", "300@300"}));
}

TEST_F(deadlines_test, an_answer_in_time_is_the_only_one) {
  asker([&](auto* self) {
    self->request(other, 100ms, 7).then([&](int x) { hear(std::to_string(x)); }, late("answered"));
    self->request(other, 100ms, start_atom::value).then([] {}, late("silent"));
  });
  pass(100ms);
  pass(1000ms);
  EXPECT_EQ(heard, (std::vector<std::string>{"7@0", "silent@100"}));
}

TEST_F(deadlines_test, many_answered_requests_leave_one_alarm) {
  asker([&](auto* self) {
    for (int i = 0; i < 1000; ++i) self->request(other, 5s, i).then([&](int) { heard.emplace_back(); });
  });
  EXPECT_EQ(heard.size(), 1000u);
  EXPECT_EQ(sched.clock().schedule().size(), 1u);
  pass(5s);
  EXPECT_EQ(sched.clock().schedule().size(), 0u);
}

TEST_F(deadlines_test, a_request_to_nobody_fails_at_once) {
  asker([&](auto* self) { self->request(caf::actor{}, 1s, 7).then([](int) {}, late("nobody")); });
  ASSERT_EQ(heard.size(), 1u);
  EXPECT_TRUE(heard[0].starts_with("nobody: ")) << heard[0];
  pass(1s);
  EXPECT_EQ(heard.size(), 1u);
}

} // namespace
} // namespace troupe::actors

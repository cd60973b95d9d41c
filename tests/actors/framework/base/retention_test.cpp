#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/spawn.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

struct retention_state {
  static inline const char* name = "retention";
};

struct retention_test : testing::Test {
  using self_pointer = stateful<retention_state>*;
  struct config : caf::actor_system_config {
    config() { set("scheduler.policy", caf::atom("testing")); }
  } settings;
  caf::actor_system system{settings};
  caf::scheduler::test_coordinator& scheduler = dynamic_cast<caf::scheduler::test_coordinator&>(system.scheduler());
  std::vector<int> received;
  std::vector<caf::down_msg> downs;

  caf::actor start(const std::function<void(self_pointer)>& action = [](self_pointer) {}) {
    auto started = system.spawn([this, action](self_pointer self) -> caf::behavior {
      self->set_down_handler([this](const caf::down_msg& down) { downs.push_back(down); });
      action(self);
      return {[this](int number) { received.push_back(number); }};
    });
    scheduler.run();
    return started;
  }
  void stop(const caf::actor& target) {
    caf::anon_send_exit(target, caf::exit_reason::user_shutdown);
    scheduler.run();
  }
  /// An actor's memory is freed with the last weak reference. All strong references together count as one.
  static std::size_t other_references(const caf::actor& handle) {
    return handle->ctrl()->strong_refs + handle->ctrl()->weak_refs - 2;
  }
};

TEST_F(retention_test, timers_fire_in_order_and_keep_a_running_actor_alive) {
  start([](self_pointer self) {
    for (const int number : {30, 11, 20, 10})
      self->after("number", std::chrono::seconds(number / 10), [=] { self->send(self, number); });
  });
  scheduler.advance_time(std::chrono::seconds(2));
  scheduler.run();
  EXPECT_EQ(received, (std::vector{11, 10, 20}));
  scheduler.advance_time(std::chrono::seconds(1));
  scheduler.run();
  EXPECT_EQ(received, (std::vector{11, 10, 20, 30}));
}

TEST_F(retention_test, timers_requests_and_monitors_release_an_actor_that_exits) {
  const auto server = start();
  const auto session = start([&](self_pointer self) {
    const std::chrono::hours hour(1);
    self->monitor(server);
    self->after("hold", hour, [held = caf::actor(self)] {});
    self->core().timer(hour);
    self->request(server, hour, 1).then([] {});
  });
  EXPECT_GT(other_references(session), 0U);
  stop(session);
  EXPECT_EQ(other_references(session), 0U);
  EXPECT_FALSE(scheduler.has_pending_timeout());
}

TEST_F(retention_test, a_monitored_actor_keeps_only_its_running_observers) {
  const auto server = start();
  const auto observe = [&](self_pointer self) { self->monitor(server); };
  const auto running = start(observe);
  for (int i = 0; i < 1000; ++i)
    stop(start(observe));
  EXPECT_LT(other_references(server), 200U);
  stop(server);
  ASSERT_EQ(downs.size(), 1U);
  EXPECT_TRUE(downs[0].source == server.address());
  EXPECT_TRUE(downs[0].reason == caf::exit_reason::user_shutdown);
}

TEST_F(retention_test, a_monitor_can_be_removed_or_added_after_the_exit) {
  const auto server = start();
  const auto former = start([&](self_pointer self) {
    self->monitor(server);
    self->demonitor(server);
  });
  stop(server);
  EXPECT_TRUE(downs.empty());
  const auto late = start([&](self_pointer self) { self->monitor(server); });
  EXPECT_EQ(downs.size(), 1U);
}

} // namespace
} // namespace troupe::actors

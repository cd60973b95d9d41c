#include "actors/framework/base/scheduling.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/process/systemd.hpp"
#include <caf/actor_system.hpp>
#include <future>
#include <gtest/gtest.h>

namespace troupe::actors::cluster {
namespace {

struct hanging_state {
  static inline const char* name = "hanging";
};
caf::behavior hanging_actor(stateful<hanging_state>*, const std::shared_future<void>& released) {
  released.wait();
  return {};
}

void await_increase(const std::atomic<int>& counter, int by) {
  for (const int goal = counter + by; counter < goal;)
    std::this_thread::yield();
}

TEST(systemd_watchdog, pings_stop_while_an_actor_hangs_unless_the_node_is_starting) {
  caf::actor_system_config config;
  use_handover_scheduler(config, 2);
  caf::actor_system system(config);
  std::promise<void> release;
  system.spawn(hanging_actor, release.get_future().share());
  std::atomic<int> pings{0}, stalls{0};
  std::atomic<bool> starting{true};
  std::string last;
  const auto send = [&](std::string_view message) {
    last = message;
    ++pings;
  };
  const auto is_starting = [&] {
    ++stalls;
    return starting.load();
  };
  {
    const systemd_watchdog watchdog(system, {std::chrono::milliseconds(8), send, is_starting});
    await_increase(stalls, 1);
    await_increase(pings, 2);
    starting = false;
    await_increase(stalls, 2);
    const int before = pings;
    await_increase(stalls, 2);
    EXPECT_EQ(pings.load(), before);
    release.set_value();
    await_increase(pings, 2);
  }
  EXPECT_EQ(last, "WATCHDOG_USEC=0\n");
}

} // namespace
} // namespace troupe::actors::cluster

#include "policies/framework/capacity/pressure.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::capacity {
namespace {

controller_pause::instant at_second(int count) { return controller_pause::instant(std::chrono::seconds(count)); }

TEST(controller_pause, each_pause_is_longer_until_the_controllers_have_run_for_a_while) {
  controller_pause pause(0, at_second(0));
  const auto paused_after = [&pause](pressure level, int second) {
    pause.observe(level, 100, at_second(second));
    return pause.paused();
  };
  EXPECT_FALSE(paused_after(pressure::full, 0));
  EXPECT_TRUE(paused_after(pressure::critical, 0));
  EXPECT_TRUE(paused_after(pressure::full, 9));
  EXPECT_FALSE(paused_after(pressure::full, 10));
  EXPECT_TRUE(paused_after(pressure::critical, 11));
  EXPECT_TRUE(paused_after(pressure::full, 30));
  EXPECT_TRUE(paused_after(pressure::critical, 40));
  EXPECT_FALSE(paused_after(pressure::none, 41));
  EXPECT_EQ(pause.state_to_save(), 5U);
  EXPECT_FALSE(paused_after(pressure::none, 200));
  EXPECT_EQ(pause.state_to_save(), 0U);
}

TEST(controller_pause, starts_paused_after_a_kill_and_resumes_when_data_is_deleted) {
  controller_pause pause(5, at_second(0));
  pause.observe(pressure::none, 0, at_second(0));
  pause.observe(pressure::high, 100, at_second(1));
  pause.observe(pressure::high, 90, at_second(2));
  EXPECT_TRUE(pause.paused());
  pause.observe(pressure::high, 70, at_second(3));
  EXPECT_TRUE(pause.paused());
  pause.observe(pressure::none, 70, at_second(4));
  EXPECT_FALSE(pause.paused());
}

} // namespace
} // namespace troupe::policies::capacity

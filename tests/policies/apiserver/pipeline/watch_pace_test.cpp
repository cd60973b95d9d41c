#include "policies/apiserver/pipeline/watch_pace.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pipeline {
namespace {

using std::chrono::seconds;

TEST(watch_pace, keeps_little_for_each_client) {
  const watch_pace pace;
  EXPECT_TRUE(pace.may_write(1000, 1000, 1000));
  EXPECT_FALSE(pace.may_write(1000, pace.each_max, pace.each_max));
  EXPECT_TRUE(pace.may_write(8 * pace.each_max, 0, 0)) << "an event of any size leaves at some time";
}

TEST(watch_pace, writes_event_by_event_when_all_together_leave_much_unread) {
  const watch_pace pace;
  EXPECT_FALSE(pace.may_write(1000, 1000, pace.all_max + 1));
  EXPECT_TRUE(pace.may_write(1000, 0, pace.all_max + 1));
}

TEST(watch_pace, gives_up_on_clients_that_take_nothing) {
  const watch_pace pace;
  EXPECT_FALSE(pace.gives_up(seconds(55), 0));
  EXPECT_TRUE(pace.gives_up(seconds(60), 0));
  EXPECT_FALSE(pace.gives_up(seconds(0), pace.all_max + 1)) << "who reads stays";
  EXPECT_TRUE(pace.gives_up(seconds(5), pace.all_max + 1));
}

} // namespace
} // namespace troupe::policies::pipeline

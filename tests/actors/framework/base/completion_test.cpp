#include "actors/framework/base/completion.hpp"
#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

struct completion_test : testing::Test {
  task<> receive(std::shared_ptr<int> target, bool completes_early) {
    completion<int> event;
    deliver = event.callback();
    if (completes_early) std::exchange(deliver, nullptr)(1);
    const int value = co_await event;
    *target = value;
  }

  std::shared_ptr<int> received = std::make_shared<int>(0);
  std::function<void(int)> deliver;
};

TEST_F(completion_test, the_callback_resumes_the_task) {
  start_task(receive(received, false));
  EXPECT_EQ(*received, 0);
  deliver(2);
  EXPECT_EQ(*received, 2);
  EXPECT_EQ(received.use_count(), 1);
}

TEST_F(completion_test, the_callback_may_run_before_the_task_waits) {
  start_task(receive(received, true));
  EXPECT_EQ(*received, 1);
}

TEST_F(completion_test, dropping_the_callback_destroys_the_waiting_task) {
  start_task(receive(received, false));
  EXPECT_EQ(received.use_count(), 2);
  deliver = nullptr;
  EXPECT_EQ(received.use_count(), 1);
  EXPECT_EQ(*received, 0);
}

} // namespace
} // namespace troupe::actors

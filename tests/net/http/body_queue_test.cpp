#include "net/http/server_core.hpp"
#include <gtest/gtest.h>
#include <map>

namespace troupe::net::http {
namespace {

struct body_queue_test : testing::Test {
  void enqueue(int id, std::size_t bytes, bool abandoned = false) {
    queue->enqueue({bytes, [this, id](body_queue::ticket ticket) { started[id] = std::move(ticket); },
                    [abandoned] { return abandoned; }});
  }
  std::shared_ptr<body_queue> queue = std::make_shared<body_queue>(100);
  std::map<int, body_queue::ticket> started;
};

TEST_F(body_queue_test, requests_start_in_order_and_an_oversized_one_runs_alone) {
  auto first = queue->try_start(60);
  ASSERT_TRUE(first);
  EXPECT_FALSE(queue->try_start(41));
  enqueue(1, 500);
  EXPECT_FALSE(queue->try_start(1));
  enqueue(2, 50);
  enqueue(3, 50);
  EXPECT_TRUE(started.empty());
  first.reset();
  EXPECT_EQ(started.size(), 1U);
  started.at(1).reset();
  EXPECT_EQ(started.size(), 3U);
}

TEST_F(body_queue_test, abandoned_requests_do_not_accumulate) {
  auto first = queue->try_start(100);
  for (int id = 0; id < 10; ++id)
    enqueue(id, 50, true);
  enqueue(10, 100);
  first.reset();
  EXPECT_EQ(started.size(), 1U);
  EXPECT_TRUE(started.contains(10));
}

TEST(body_queue, a_long_queue_drains_without_recursion) {
  const auto queue = std::make_shared<body_queue>(1'000'000);
  auto first = queue->try_start(1'000'000);
  int started = 0;
  for (int i = 0; i < 100'000; ++i)
    queue->enqueue({1, [&started](const body_queue::ticket&) { ++started; }, [] { return false; }});
  first.reset();
  EXPECT_EQ(started, 100'000);
}

} // namespace
} // namespace troupe::net::http

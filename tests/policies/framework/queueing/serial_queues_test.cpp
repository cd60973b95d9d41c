#include "policies/framework/queueing/serial_queues.hpp"
#include <functional>
#include <gtest/gtest.h>
#include <vector>

namespace troupe::policies::queueing {
namespace {

TEST(serial_queues, one_of_each_key_is_in_work) {
  serial_queues<int> q;
  std::vector<int> begun;
  auto begin = [&](int i) { begun.push_back(i); };
  q.add("a", 1, begin);
  q.add("a", 2, begin);
  q.add("b", 3, begin);
  EXPECT_EQ(begun, (std::vector{1, 3}));
  q.end("a", begin);
  EXPECT_EQ(begun, (std::vector{1, 3, 2}));
  q.end("a", begin);
  q.end("b", begin);
  EXPECT_TRUE(q.all().empty());
}

TEST(serial_queues, what_ends_at_once_does_not_nest) {
  constexpr int many = 1'000;
  serial_queues<int> q;
  int depth = 0, deepest = 0, done = 0;
  std::function<void(int)> begin = [&](int) {
    deepest = std::max(deepest, ++depth);
    ++done;
    q.end("a", begin);
    --depth;
  };
  q.add("a", 0, [](int) {}); // Is in work while the others line up.
  for (int i = 1; i < many; ++i)
    q.add("a", i, begin);
  q.end("a", begin);
  EXPECT_EQ(done, many - 1);
  EXPECT_EQ(deepest, 1);
}

} // namespace
} // namespace troupe::policies::queueing

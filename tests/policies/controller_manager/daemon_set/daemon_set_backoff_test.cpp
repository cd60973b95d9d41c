#include "policies/controller_manager/daemon_set/daemon_set.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

TEST(daemon_set_backoff, pauses_double_and_end) {
  daemon_backoff b;
  auto now = noon();
  std::vector<std::int64_t> pauses;
  for (int i = 0; i < 13; ++i) {
    EXPECT_EQ(b.left("a", now), 0s);
    b.note("a", now);
    auto left = b.left("a", now);
    pauses.push_back(std::chrono::duration_cast<std::chrono::seconds>(left).count());
    EXPECT_GT(b.left("a", now + left - 1ms), 0s);
    now += left;
  }
  EXPECT_EQ(pauses, (std::vector<std::int64_t>{1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 900, 900, 900}));
  EXPECT_EQ(b.left("another", now), 0s);
  b.note("a", now + 31min);
  EXPECT_EQ(b.left("a", now + 31min), 1s) << "a node that was well for long begins anew";
  EXPECT_EQ(b.left("a", now), 0s) << "a clock that was set back makes nobody wait";
}

} // namespace

} // namespace troupe::policies::controllers

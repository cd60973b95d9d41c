#include "policies/kubelet/stats/wall_clock.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::metrics {
namespace {

constexpr std::int64_t one_second = 1'000'000;

TEST(wall_clock, tells_when_it_was_set) {
  wall_clock w;
  EXPECT_FALSE(w.note(1000 * one_second, 5 * one_second)) << "nobody knows what was before";
  EXPECT_FALSE(w.note(1015 * one_second + 900, 20 * one_second)) << "both clocks went on";
  EXPECT_TRUE(w.note(1000 * one_second, 21 * one_second));
  EXPECT_FALSE(w.note(1001 * one_second, 22 * one_second));
  EXPECT_EQ(w.steady(1000 * one_second), 21 * one_second);
}

} // namespace
} // namespace troupe::policies::metrics

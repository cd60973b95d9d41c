#include "actors/kubelet/pod/environment_reservation.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::kubelet {
namespace {

TEST(environment_reservation, large_environments_share_a_limit_that_small_ones_do_not_need) {
  constexpr std::size_t limit = 1000, allowance = environment_reservation::free_bytes;
  const auto node = std::make_shared<std::atomic<std::size_t>>(0);
  environment_reservation second(node);
  {
    environment_reservation first(node);
    EXPECT_TRUE(first.resize(allowance + 1, limit));
    EXPECT_TRUE(first.resize(allowance + limit, limit));
    EXPECT_FALSE(second.resize(allowance + 1, limit));
    EXPECT_TRUE(second.resize(allowance, limit));
  }
  EXPECT_EQ(*node, 0U);
  EXPECT_TRUE(second.resize(allowance + limit, limit));
}

} // namespace
} // namespace troupe::actors::kubelet

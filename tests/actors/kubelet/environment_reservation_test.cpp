#include "actors/kubelet/pod/environment_reservation.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::kubelet {
namespace {

TEST(environment_reservation, large_pods_share_a_limit_that_small_ones_do_not_need) {
  constexpr std::size_t limit = 1000, allowance = environment_reservation::free_bytes;
  const auto node = std::make_shared<std::atomic<std::size_t>>(0);
  environment_reservation second;
  {
    environment_reservation first;
    EXPECT_TRUE(first.resize(node, limit, "a", allowance + limit));
    EXPECT_TRUE(first.resize(node, limit, "a", allowance + limit)) << "a restart needs no more";
    EXPECT_FALSE(first.resize(node, limit, "b", 1));
    EXPECT_FALSE(second.resize(node, limit, "a", allowance + 1));
    EXPECT_TRUE(second.resize(node, limit, "a", allowance));
  }
  EXPECT_EQ(*node, 0U);
  EXPECT_TRUE(second.resize(node, limit, "b", limit));
}

} // namespace
} // namespace troupe::actors::kubelet

#include "net/link/send_queue.hpp"
#include <gtest/gtest.h>

namespace troupe::net::link {
namespace {

struct send_queue_test : ::testing::Test {
  static constexpr std::size_t chunk_bytes = 1'000'000;
  bool fill(send_queue& queue, std::size_t chunks, bool is_one_frame = false) const {
    for (std::size_t i = 1; i <= chunks; ++i)
      if (!queue.push({std::string(chunk_bytes, 'x'), is_one_frame ? i * chunk_bytes : 0}, now)) return false;
    return true;
  }
  std::shared_ptr<send_budget> budget = std::make_shared<send_budget>(4U << 20);
  send_queue stuck{budget}, healthy{budget};
  std::chrono::steady_clock::time_point now;
};

TEST_F(send_queue_test, only_a_queue_that_stays_above_its_share_overflows) {
  EXPECT_TRUE(fill(stuck, 5));
  EXPECT_TRUE(fill(healthy, 1));
  now += std::chrono::seconds(2);
  EXPECT_TRUE(fill(healthy, 1));
  EXPECT_FALSE(fill(stuck, 1));
}

TEST_F(send_queue_test, a_burst_is_limited_but_one_large_frame_fits) {
  EXPECT_FALSE(fill(stuck, 10));
  stuck.clear();
  EXPECT_EQ(budget->used.load(), 0U);
  EXPECT_TRUE(fill(healthy, 10, true));
}

TEST_F(send_queue_test, congestion_lasts_until_the_queue_drains) {
  stuck.set_process("slow");
  EXPECT_TRUE(fill(stuck, 1));
  EXPECT_TRUE(is_congested("slow"));
  EXPECT_FALSE(is_congested("other"));
  EXPECT_EQ(stuck.pop().data.size(), chunk_bytes);
  EXPECT_FALSE(is_congested("slow"));
}

} // namespace
} // namespace troupe::net::link

#include "net/process/log_ring.hpp"
#include <gtest/gtest.h>

namespace troupe::net::process {
namespace {

TEST(log_ring, evicts_by_size_and_counts_the_gap) {
  log_ring ring(10'000);
  for (int i = 0; i < 10; ++i)
    ring.append({.message = std::string(50'000, 'x')});
  const auto page = ring.read(3);
  ASSERT_EQ(page.records.size(), 2U);
  EXPECT_TRUE(page.records[0].message.ends_with("(truncated)"));
  EXPECT_EQ(page.missed, 5U);
  EXPECT_EQ(page.next, 10U);
  EXPECT_EQ(ring.read(9).records.size(), 1U);
  EXPECT_TRUE(ring.read(UINT64_MAX).records.empty());
}

} // namespace
} // namespace troupe::net::process

#include "policies/diagnostics/chaos/tiny_limits.hpp"
#include <gtest/gtest.h>
#include <set>

namespace troupe::policies::chaos {
namespace {

TEST(chaos_tiny_limits, lower_a_limit_in_some_seeds_and_never_raise_it) {
  std::set<int> seen;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    tiny_limits limits(seed);
    const int value = tunable("batch", 256);
    seen.insert(value);
    EXPECT_EQ(tunable("retries", 2, 8), 2);
    EXPECT_EQ(tunable("batch", 256), value);
    EXPECT_EQ(limits.lowered(), std::vector<std::string>(value < 256 ? 1 : 0, "batch=" + std::to_string(value)));
  }
  EXPECT_EQ(seen, (std::set{1, 2, 3, 4, 256}));
  EXPECT_EQ(limit_source::installed, nullptr);
  EXPECT_EQ(tunable("batch", 256), 256);
}

} // namespace
} // namespace troupe::policies::chaos

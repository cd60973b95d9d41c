#include "actors/cluster/link/reachable.hpp"
#include "policies/diagnostics/chaos/tiny_limits.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::link {
namespace {

TEST(claimed_ids_test, a_seed_shortens_the_history_but_keeps_the_latest_id) {
  int shortened = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const policies::chaos::tiny_limits limits(seed);
    claimed_ids ids("own");
    for (const auto* id : {"a", "b", "c", "d", "e"})
      EXPECT_TRUE(ids.claim(id, 1));
    EXPECT_FALSE(ids.claim("e", 2));
    shortened += ids.claim("a", 2) ? 1 : 0;
  }
  EXPECT_GT(shortened, 0);
}

} // namespace
} // namespace troupe::actors::link

#include "policies/volumes/interface/cache_eviction.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(cache_eviction_test, keeps_the_recent_caches_that_fit) {
  using names = std::vector<std::string>;
  const std::vector<cache_usage> caches{
      {"old", 1, std::chrono::days(31)}, {"yesterday", 60, std::chrono::days(1)}, {"now", 50, std::chrono::seconds(0)}};
  EXPECT_EQ(caches_to_evict(caches, 10'000, 5000), names{"old"});
  EXPECT_EQ(caches_to_evict(caches, 1000, 500), (names{"yesterday", "old"}));
  EXPECT_EQ(caches_to_evict(caches, 10'000, -20), (names{"now", "yesterday", "old"}));
}

} // namespace
} // namespace troupe::policies::cluster

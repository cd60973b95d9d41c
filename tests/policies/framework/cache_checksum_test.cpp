#include "policies/framework/cache_checksum.hpp"
#include <gtest/gtest.h>
#include <vector>

namespace troupe::policies {
namespace {

std::uint64_t checksum_of_versions(const std::vector<std::pair<const char*, int>>& versions) {
  cache_checksum sum;
  for (const auto& [name, revision] : versions)
    sum.add("default", name, revision);
  return sum.value();
}

TEST(cache_checksum, depends_on_names_and_revisions_but_not_on_their_order) {
  const auto original = checksum_of_versions({{"a", 1}, {"b", 2}});
  EXPECT_EQ(checksum_of_versions({{"b", 2}, {"a", 1}}), original);
  EXPECT_NE(checksum_of_versions({{"a", 2}, {"b", 1}}), original);
  EXPECT_NE(checksum_of_versions({{"a", 1}, {"c", 2}}), original);
  EXPECT_NE(checksum_of_versions({{"a", 1}}), original);
}

TEST(cache_checksum, is_the_same_in_every_release) { EXPECT_EQ(checksum_of_versions({{"a", 1}}), 0x92beba1ee151701dU); }

} // namespace
} // namespace troupe::policies

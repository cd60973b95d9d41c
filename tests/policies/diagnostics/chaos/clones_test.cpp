#include "policies/diagnostics/chaos/clones.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

change write_of(revision at, std::string key, const char* value) {
  return {at, std::move(key), std::make_shared<const std::string>(value)};
}

TEST(clones, a_followed_copy_must_have_each_durable_write_that_the_worker_has_seen) {
  const store_history snapshot({write_of(7, "/c/ns/a", "old")}, 7);
  auto original = snapshot, diverged = snapshot;
  ASSERT_EQ(original.told(1, write_of(8, "/troupe/renewals/0", "{}")), "");
  ASSERT_EQ(original.told(1, write_of(9, "/c/ns/a", "new")), "");
  for (revision at = 8; at < 20; ++at)
    ASSERT_EQ(diverged.told(1, write_of(at, "/c/ns/a", "other")), "");

  EXPECT_EQ(check_followed_copy("w", 8, original, diverged), "");
  EXPECT_EQ(check_followed_copy("w", 9, original, original), "");
  EXPECT_TRUE(check_followed_copy("w", 9, original, snapshot).ends_with("lacks revision 9 of /c/ns/a"));
  EXPECT_TRUE(check_followed_copy("w", 9, original, diverged).ends_with("lacks revision 9 of /c/ns/a"));
}

} // namespace
} // namespace troupe::policies::chaos

#include "policies/diagnostics/chaos/history.hpp"
#include "policies/diagnostics/chaos/known_bugs.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

using bug_list = std::vector<std::optional<known_bug>>;

change stored_change(revision at, std::string key, std::uint32_t shard = 0) {
  return {at, std::move(key), std::make_shared<const std::string>("{}"), shard};
}

/// Checks a watch of a type whose changes 1 to 7 were made in the shards 0, 0, 1, 1, 0, 0 and 2.
bug_list bugs_of_watch(revision listed, const std::vector<revision>& delivered) {
  std::vector<store_history> shards(3);
  revision at = 0;
  for (const std::uint32_t shard : {0U, 0U, 1U, 1U, 0U, 0U, 2U}) {
    shards[shard].allow_gaps(4);
    EXPECT_EQ(shards[shard].told(1, stored_change(++at, "/c/ns/a", shard)), "");
  }
  watch_record watch;
  watch.listed(listed);
  const api::json::object content;
  for (const auto each : delivered)
    EXPECT_EQ(watch.told(each, "a", &content), "");
  bug_list out;
  for (const auto& found : watch.verify(store_history::merge(shards), "/c/"))
    out.push_back(found.bug);
  return out;
}

TEST(known_bugs, no_gap_in_a_watch_is_tolerated) {
  EXPECT_EQ(bugs_of_watch(0, {1, 2, 3, 4, 5, 6, 7}), bug_list{});
  const std::vector<revision> gaps[] = {{1, 2, 5, 6, 7}, {1, 5},          {1, 2, 6}, {1, 2, 4},
                                        {1, 2, 3, 5},    {1, 2, 3, 4, 7}, {2}};
  for (const auto& delivered : gaps)
    EXPECT_EQ(bugs_of_watch(0, delivered), bug_list{std::nullopt}) << testing::PrintToString(delivered);
}

TEST(known_bugs, a_followed_clone_is_known_only_if_skipped_revisions_explain_it) {
  const auto follow = [](revision reported, revision skipped) {
    return check_accepted_clone("worker", {.seen = 100, .reported = reported, .skipped = skipped});
  };
  EXPECT_EQ(follow(4'195, 4'096).value().bug, known_bug::worker_follows_stale_clone);
  EXPECT_EQ(follow(99, 0).value().bug, std::nullopt);
  EXPECT_EQ(follow(99, 10).value().bug, std::nullopt);
  EXPECT_FALSE(follow(100, 0));
  EXPECT_FALSE(follow(4'196, 4'096));
}

TEST(known_bugs, only_a_renewal_window_counts_as_skipped_revisions) {
  store_history copy({stored_change(50, "/troupe/renewals/0"), stored_change(7, "/c/ns/a")}, 50);
  EXPECT_EQ(copy.told_by(1), 50);
  EXPECT_EQ(copy.told(1, {4'147, "/troupe/renewals/0", nullptr}), "");
  EXPECT_NE(copy.told(1, stored_change(9'000, "/c/ns/a")), "");
  copy.allow_gaps(8'999);
  EXPECT_EQ(copy.told(1, stored_change(9'000, "/c/ns/a")), "");
  EXPECT_EQ(copy.unused_reservations(50, 9'000), 4'096);
}

} // namespace
} // namespace troupe::policies::chaos

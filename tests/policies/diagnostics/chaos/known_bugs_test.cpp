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

TEST(known_bugs, a_watch_that_skips_exactly_a_stay_in_another_shard_is_known) {
  EXPECT_EQ(bugs_of_watch(0, {1, 2, 3, 4, 5, 6, 7}), bug_list{});
  EXPECT_EQ(bugs_of_watch(0, {1, 2, 5, 6, 7}), bug_list{known_bug::watch_skips_round_trip});
  EXPECT_EQ(bugs_of_watch(2, {5}), bug_list{known_bug::watch_skips_round_trip});
}

TEST(known_bugs, any_other_gap_in_a_watch_is_unknown) {
  const std::vector<revision> gaps[] = {{1, 5}, {1, 2, 6}, {1, 2, 4}, {1, 2, 3, 5}, {1, 2, 3, 4, 7}, {2}};
  for (const auto& delivered : gaps)
    EXPECT_EQ(bugs_of_watch(0, delivered), bug_list{std::nullopt}) << testing::PrintToString(delivered);
}

TEST(known_bugs, a_known_gap_does_not_hide_a_later_one) {
  EXPECT_EQ(bugs_of_watch(0, {1, 2, 5, 7}), (bug_list{known_bug::watch_skips_round_trip, std::nullopt}));
}

TEST(known_bugs, a_round_trip_needs_changes_before_during_and_after) {
  store_history history;
  revision at = 0;
  for (const std::uint32_t shard : {0U, 0U, 1U, 2U, 0U}) {
    EXPECT_FALSE(history.has_round_trip("/c/"));
    EXPECT_EQ(history.told(1, stored_change(++at, "/c/ns/a", shard)), "");
  }
  EXPECT_TRUE(history.has_round_trip("/c/"));
  EXPECT_FALSE(history.has_round_trip("/other/"));
}

} // namespace
} // namespace troupe::policies::chaos

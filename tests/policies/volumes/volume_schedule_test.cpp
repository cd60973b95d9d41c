#include "policies/volumes/volume_schedule.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(volume_schedule_test, the_schedule_is_quiet_until_the_next_maintenance) {
  constexpr api::time_point now{std::chrono::years(50)};
  volume_backup_facts facts{.maintenance = {{"a", std::chrono::minutes(7)}}, .interval = std::chrono::hours(12)};
  EXPECT_TRUE(plan_backups(facts, now).nodes.empty());
  EXPECT_TRUE(plan_backups(facts, now).quiet_period == std::chrono::minutes(7));
  facts.maintenance.push_back({"b"});
  EXPECT_EQ(plan_backups(facts, now).nodes, std::vector<std::string>{"b"});
  EXPECT_EQ(plan_backups(facts, now).quiet_period.count(), 0);
}

TEST(volume_schedule_test, the_metric_counts_only_verified_backups_without_known_damage) {
  constexpr api::time_point now{std::chrono::years(50)}, earlier = now - std::chrono::hours(1);
  const auto claim = api::object::make(api::json::object{{"metadata", api::json::object{{"uid", "u"}}}});
  volume_backup_facts facts{.interval = std::chrono::hours(12), .listing_period = directory_listing_period};
  facts.selection.claims.push_back({.claim = claim, .volume = claim, .selected = true});
  auto& history = facts.histories["u"];
  history.push_back({.claim = {"shop", "data"}, .taken = earlier, .id = "a", .health = backup_health::verified});
  history.push_back({.claim = {"shop", "data"}, .taken = now, .id = "b"});
  EXPECT_TRUE(plan_backups(facts, now).oldest_backup == earlier);
  EXPECT_TRUE(plan_backups(facts, now).quiet_period == directory_listing_period);
  facts.damage.backups = {"a"};
  EXPECT_TRUE(plan_backups(facts, now).oldest_backup == api::time_point());
  EXPECT_EQ(plan_backups(facts, now).nodes.size(), 1U) << "the damage must be recorded in the destination";
}

TEST(volume_schedule_test, a_stuck_node_does_not_hide_the_failure_of_another) {
  const volume_schedule_activity activity{.running_for = {{"a", std::chrono::hours(2)}}, .errors = {"b failed"}};
  EXPECT_EQ(schedule_failure(activity, std::chrono::hours(3)).message, "b failed");
  const auto overdue = schedule_failure(activity, std::chrono::hours(1));
  EXPECT_EQ(overdue.reason, "BackupStale");
  EXPECT_TRUE(overdue.message.starts_with("the volume backups of node a") && overdue.message.ends_with("; b failed"));
}

} // namespace
} // namespace troupe::policies::cluster

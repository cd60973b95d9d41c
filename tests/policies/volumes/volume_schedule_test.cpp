#include "policies/volumes/volume_schedule.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(volume_schedule_test, the_schedule_is_quiet_until_the_next_maintenance) {
  constexpr api::time_point now{std::chrono::years(50)};
  volume_backup_facts facts{.maintenance = {{.uid = "a", .remaining = std::chrono::minutes(7)}},
                            .interval = std::chrono::hours(12)};
  EXPECT_TRUE(plan_backups(facts, now).jobs.empty());
  EXPECT_TRUE(plan_backups(facts, now).quiet_period == std::chrono::minutes(7));
  facts.maintenance.push_back({.uid = "b"});
  ASSERT_EQ(plan_backups(facts, now).jobs.size(), 1U);
  EXPECT_EQ(plan_backups(facts, now).jobs[0].uid, "b");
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
  EXPECT_EQ(plan_backups(facts, now).jobs.size(), 1U) << "the damage must be recorded in the destination";
}

TEST(volume_schedule_test, a_stuck_node_does_not_hide_the_failure_of_another) {
  const volume_schedule_activity activity{.running_for = {{"a", std::chrono::hours(2)}}, .errors = {"b failed"}};
  EXPECT_EQ(schedule_failure(activity, std::chrono::hours(3), audience::cluster()).message, "b failed");
  const auto overdue = schedule_failure(activity, std::chrono::hours(1), audience::cluster());
  EXPECT_EQ(overdue.reason, "BackupStale");
  EXPECT_TRUE(overdue.message.starts_with("the volume backups of node a") && overdue.message.ends_with("; b failed"));
}

struct volume_backup_queue_test : testing::Test {
  using minutes = std::chrono::minutes;

  void add(const std::string& uid, const char* ns, const char* node = "n1") {
    due.push_back({.claim = {ns, uid}, .uid = uid, .node = node, .needs_backup = true});
    queue.set_due(due, now);
  }
  std::string start(std::size_t running_max = 8) {
    return queue.decide(now, running_max).start.value_or(scheduled_job()).uid;
  }
  void finish(const std::string& uid, const scheduled_job_result& result = {}) {
    queue.finish(uid, result, now, api::time_point() + now);
  }
  /// Returns the minutes until a job starts. The plan keeps finding the same jobs meanwhile.
  std::int64_t minutes_to_start() {
    std::int64_t waited = 0;
    for (; waited < 10'000 && start().empty(); ++waited) {
      now += minutes(1);
      queue.set_due(due, now);
    }
    return waited;
  }

  const scheduled_job_result failed{.errors = {"shop/a: no space\nsecond line"}};
  volume_backup_queue queue{std::chrono::hours(2)};
  std::vector<scheduled_job> due;
  api::duration now{};
};

TEST_F(volume_backup_queue_test, a_stuck_job_delays_other_tenants_and_nodes_once) {
  add("a", "lab");
  add("b", "lab");
  add("c", "shop");
  add("d", "lab", "n2");
  EXPECT_EQ(start(), "a");
  EXPECT_EQ(start(), "");
  EXPECT_TRUE(queue.decide(now, 8).recheck_after == volume_backup_queue::start_delay);
  for (const int minute : {1, 60, 120}) {
    now = minutes(minute);
    queue.set_due(due, now);
    for (const auto* uid : {"c", "d"}) {
      EXPECT_EQ(start(), uid);
      finish(uid);
    }
    EXPECT_EQ(start(), "");
  }
  EXPECT_TRUE(queue.activity(now).running_for.at("n1") == minutes(120));
}

TEST_F(volume_backup_queue_test, stuck_jobs_cannot_keep_all_slots) {
  for (const auto* uid : {"a", "b", "c"})
    add(uid, uid);
  EXPECT_EQ(start(2), "a");
  now += minutes(1);
  EXPECT_EQ(start(2), "b");
  now += job_time_slice;
  const auto decision = queue.decide(now, 2);
  EXPECT_EQ(decision.yield, std::vector<std::string>{"b"});
  EXPECT_FALSE(decision.start.has_value());
  finish("b", failed);
  now += job_time_slice;
  EXPECT_EQ(start(2), "c");
  finish("c");
  EXPECT_EQ(start(2), "b");
  EXPECT_TRUE(queue.activity(now).failed_jobs.empty()) << "yielding is no failure";
}

TEST_F(volume_backup_queue_test, the_delay_after_a_failure_doubles_up_to_the_interval) {
  add("a", "shop");
  for (const int expected : {0, 5, 10, 20, 40, 80, 120, 120}) {
    EXPECT_EQ(minutes_to_start(), expected);
    finish("a", failed);
  }
  const auto message_for = [&](const audience& readers) {
    return schedule_failure(queue.activity(now), std::chrono::hours(2), readers).message;
  };
  EXPECT_EQ(message_for(audience::administrators()), "shop/a: no space; the next attempt is at 1970-01-01T08:35:00Z");
  EXPECT_EQ(message_for(audience::cluster()), "shop/a: the backup failed (withheld; see 'troupe inspect problems'); "
                                              "the next attempt is at 1970-01-01T08:35:00Z");
  add("b", "shop");
  EXPECT_EQ(start(), "b");
}

TEST_F(volume_backup_queue_test, a_manual_backup_ends_the_backoff) {
  add("a", "shop");
  finish(start(), failed);
  queue.set_due({}, now);
  EXPECT_TRUE(queue.activity(now).failed_jobs.empty());
  queue.set_due(due, now);
  EXPECT_EQ(start(), "a");
}

TEST_F(volume_backup_queue_test, the_backoff_ends_if_the_node_returns_or_a_new_backup_is_due) {
  add("a", "shop");
  EXPECT_EQ(start(), "a");
  for (const auto fact : {&scheduled_job::is_node_connected, &scheduled_job::needs_backup}) {
    finish("a", failed);
    for (const bool value : {false, true}) {
      due[0].*fact = value;
      queue.set_due(due, now);
      EXPECT_EQ(start(), value ? "a" : "");
    }
  }
}

TEST_F(volume_backup_queue_test, a_canceled_group_waits_for_an_hour) {
  add("a", "shop");
  add("b", "shop");
  finish(start(), {.group = {"a", "b"}, .errors = {"interrupted"}, .is_canceled = true});
  EXPECT_TRUE(queue.activity(now).failed_jobs.empty());
  EXPECT_EQ(minutes_to_start(), 60);
}

} // namespace
} // namespace troupe::policies::cluster

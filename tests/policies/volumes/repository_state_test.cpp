#include "policies/volumes/repository_state.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

/// Has two backups that were verified just now.
struct repository_state_test : testing::Test {
  repository_state_test() {
    state.rules = {.interval = std::chrono::hours(12), .retention = 2, .is_owner = true};
    state.files = {{"config", 1}, {"keys/k", 1}, {"snapshots/a", 1}, {"snapshots/b", 1}};
    for (const auto* id : {"a", "b"}) {
      state.backups.push_back({.id = id, .health = backup_health::verified});
      state.check.problems[id] = "";
    }
    state.check.time = now;
    state.check.scrubbed = "b";
    state.check.set_inventory(state.files);
  }
  bool is_due(bool has_claim) const { return state.time_to_maintenance(has_claim, now).count() == 0; }

  api::time_point now{std::chrono::years(50)};
  repository_state state;
};

TEST_F(repository_state_test, maintenance_leaves_time_for_the_next_backup) {
  EXPECT_TRUE(state.time_to_maintenance(true, now) == std::chrono::hours(15));
  state.files.erase("config");
  EXPECT_TRUE(is_due(true));
  EXPECT_TRUE(state.needs_creation());
}

TEST_F(repository_state_test, retention_applies_only_to_an_existing_pvc_of_the_own_lineage) {
  state.rules.retention = 1;
  EXPECT_TRUE(is_due(true));
  EXPECT_FALSE(is_due(false));
  state.rules.is_owner = false;
  EXPECT_FALSE(is_due(true));
}

TEST_F(repository_state_test, a_repeated_maintenance_reads_no_data) {
  EXPECT_EQ(state.maintenance_scope(now), scrub_scope::metadata);
  EXPECT_EQ(state.maintenance_scope(now + std::chrono::hours(6)), scrub_scope::rotating);
  state.check.scrubbed = "a";
  EXPECT_EQ(state.maintenance_scope(now), scrub_scope::rotating);
}

TEST_F(repository_state_test, the_index_of_an_interrupted_backup_is_hidden_and_repaired) {
  EXPECT_FALSE(state.needs_index_repair());
  const auto added = "index/" + std::string(64, 'a');
  state.files[added] = 1;
  EXPECT_TRUE(state.needs_index_repair());
  EXPECT_EQ(state.unverified_index_files("b"), std::set{added});
}

TEST(repository_room_test, unused_data_may_stay_unless_the_destination_is_short_of_space) {
  repository_state state;
  state.files = {{"data/00/a", 600}, {"data/00/b", 400}};
  EXPECT_TRUE(state.has_spare_room(std::nullopt));
  EXPECT_TRUE(state.has_spare_room(501));
  EXPECT_FALSE(state.has_spare_room(500));
}

} // namespace
} // namespace troupe::policies::cluster

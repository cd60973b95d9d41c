#include "policies/backup/interface/backup_history.hpp"
#include "policies/backup/interface/retention.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

/// Each letter is the health of one backup, oldest first. Their IDs count from 0.
backup_list history_with(std::string_view letters) {
  backup_list history;
  for (const char each : letters) {
    backup_entry backup{{"shop", "data"}, {}, "uid", std::to_string(history.size()), 1, std::ssize(history)};
    backup.health = static_cast<backup_health>(std::string_view("uvd").find(each));
    history.push_back(backup);
  }
  return history;
}

std::string expired_ids(const backup_list& history, std::size_t retention) {
  std::string ids;
  for (const auto& each : backups_to_delete(history, initial_lineage, retention))
    ids += each.id;
  return ids;
}

TEST(backup_history_test, a_backup_with_a_caveat_does_not_replace_complete_data) {
  auto history = history_with("vvvv");
  history[2].bytes = 0;
  history[3].caveat = "the pre hook was skipped";
  EXPECT_EQ(expired_ids(history, 1), "0");
  history[3].lineage = "restored";
  EXPECT_FALSE(is_superseded(history[1], history, "restored"));
  history[3].caveat.clear();
  EXPECT_TRUE(is_superseded(history[1], history, "restored"));
}

TEST(backup_history_test, damaged_and_unverified_backups_do_not_displace_the_last_good_one) {
  EXPECT_EQ(expired_ids(history_with("vdvv"), 2), "01");
  EXPECT_EQ(expired_ids(history_with("vvdd"), 1), "0");
  EXPECT_EQ(expired_ids(history_with("vvuu"), 1), "02");
}

TEST(backup_history_test, the_last_backup_with_data_stays) {
  auto history = history_with("vvvv");
  history[2].bytes = history[3].bytes = 0;
  EXPECT_EQ(expired_ids(history, 1), "02");
}

TEST(backup_history_test, the_last_backup_with_each_key_stays) {
  auto history = history_with("vvvvv");
  history[0].key_revision = history[1].key_revision = 7;
  history[3].key_revision = 9;
  EXPECT_EQ(expired_ids(history, 1), "02");
}

TEST(backup_history_test, a_restore_prefers_the_nearest_lineage_and_ignores_clones) {
  const auto restored = backup_lineage::decode(backup_lineage().child(1).encode()).value();
  auto history = history_with("vvv");
  history[0].lineage = restored.id;
  history[2].lineage = "ffffffff";
  EXPECT_EQ(default_backup(history, {}).value().id, "1");
  EXPECT_EQ(default_backup(history, restored.child(2)).value().id, "0");
}

TEST(backup_history_test, a_restore_does_not_fall_back_to_a_former_pvc) {
  auto history = history_with("vd");
  EXPECT_EQ(default_backup_by_name(history, {}).value().id, "0");
  history[1].source = "recreated";
  EXPECT_EQ(default_backup_by_name(history, {}).value().id, "1");
}

TEST(backup_history_test, only_a_newer_verified_backup_supersedes_a_repository) {
  auto history = history_with("vvvu");
  history[1].lineage = history[3].lineage = "ffffffff";
  EXPECT_FALSE(is_superseded(history[0], history, "ffffffff"));
  history[3].health = backup_health::verified;
  EXPECT_TRUE(is_superseded(history[0], history, "ffffffff"));
}

} // namespace
} // namespace troupe::policies::cluster

#include "policies/backup/interface/retention.hpp"
#include <gmock/gmock.h>
#include <random>

namespace troupe::policies::cluster {
namespace {

/// Deletes the older of two verified backups, which a retention of 1 allows.
struct retention_invariants_test : testing::Test {
  std::string violation() const {
    return std::string(violated_invariant({{older, newer}, {older}, "initial", retention}).value_or(""));
  }
  backup_entry older{.id = "a", .bytes = 1, .sequence = 1, .health = backup_health::verified};
  backup_entry newer{.id = "b", .bytes = 1, .sequence = 2, .health = backup_health::verified};
  std::size_t retention = 1;
};

TEST_F(retention_invariants_test, allow_the_deletion_of_a_replaced_backup) { EXPECT_EQ(violation(), ""); }

TEST_F(retention_invariants_test, allow_a_node_to_report_an_id_twice) {
  newer.id = older.id;
  EXPECT_EQ(violation(), "");
  EXPECT_EQ(backups_except({older, newer}, {older}).size(), 1U);
}

TEST_F(retention_invariants_test, notice_a_backup_of_another_lineage) {
  older.lineage = "01234567";
  EXPECT_THAT(violation(), testing::HasSubstr("own lineage"));
}

TEST_F(retention_invariants_test, notice_too_few_backups) {
  retention = 2;
  EXPECT_THAT(violation(), testing::HasSubstr("configured number"));
}

TEST_F(retention_invariants_test, notice_that_only_a_damaged_backup_stays) {
  newer.set_damaged("corrupt");
  EXPECT_THAT(violation(), testing::HasSubstr("configured number"));
}

TEST_F(retention_invariants_test, notice_that_only_an_older_backup_stays) {
  older.sequence = 3;
  EXPECT_THAT(violation(), testing::HasSubstr("configured number"));
}

TEST_F(retention_invariants_test, notice_the_loss_of_the_last_verified_backup) {
  newer.health = backup_health::unverified;
  EXPECT_THAT(violation(), testing::HasSubstr("newest verified"));
}

TEST_F(retention_invariants_test, notice_the_loss_of_the_last_data) {
  newer.bytes = 0;
  EXPECT_THAT(violation(), testing::HasSubstr("with data"));
}

TEST_F(retention_invariants_test, notice_the_loss_of_the_last_complete_backup) {
  newer.caveat = "the pre hook was skipped";
  EXPECT_THAT(violation(), testing::HasSubstr("without a caveat"));
}

TEST_F(retention_invariants_test, notice_the_loss_of_a_key) {
  older.key_revision = 7;
  EXPECT_THAT(violation(), testing::HasSubstr("each key"));
}

TEST(retention_test, no_history_violates_an_invariant) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    const auto below = [&](unsigned limit) { return static_cast<std::int64_t>(random() % limit); };
    backup_deletion deletion{.lineage = "initial", .retention = static_cast<std::size_t>(below(4))};
    for (std::int64_t i = 0; i < 8; ++i)
      deletion.history.push_back({.id = std::to_string(i),
                                  .bytes = below(3) - 1,
                                  .sequence = i / 2,
                                  .health = static_cast<backup_health>(below(3)),
                                  .key_revision = below(3),
                                  .caveat = below(2) == 0 ? "" : "skipped"});
    deletion.deleted = expired_backups(deletion.history, deletion.retention);
    ASSERT_EQ(violated_invariant(deletion).value_or(""), "") << seed;
  }
}

} // namespace
} // namespace troupe::policies::cluster

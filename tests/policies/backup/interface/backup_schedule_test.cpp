#include "policies/backup/interface/backup_schedule.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::cluster {
namespace {

using namespace std::chrono_literals;

struct backup_schedule_test : testing::Test {
  const backup_names names{"1a2b3c4d-0000"};
  const api::time_point noon = api::parse_time("2026-01-01T12:00:00Z").value_or(api::time_point{});
};

TEST_F(backup_schedule_test, a_name_has_the_released_form_unless_it_needs_a_suffix) {
  backup_entry backup{.taken = noon, .source = "host-2.lan", .sequence = next_sequence({}, noon)};
  EXPECT_EQ(names.name_of(backup), "troupe-1a2b3c4d-host-2.lan-20260101T120000Z.backup");
  backup = names.parse("troupe-1a2b3c4d-host-2.lan-20260101T120000Z_s7_0123abcd.backup").value();
  EXPECT_EQ(backup.taken, noon);
  EXPECT_EQ(backup.source, "host-2.lan");
  EXPECT_EQ(backup.sequence, 7);
  EXPECT_EQ(backup.lineage, "0123abcd");
}

TEST_F(backup_schedule_test, other_files_are_not_backups) {
  for (const auto* name :
       {"troupe-1a2b3c4d-host-20260101T120000Z.backup.keep", "troupe-1a2b3c4d-", "",
        "troupe-ffffffff-host-20260101T120000Z.backup", "troupe-1a2b3c4d-20260101T120000Z.backup",
        "troupe-1a2b3c4d-host-before_upgrade_1.backup", "troupe-1a2b3c4d-host-20260101T120000Z_keep.backup",
        "troupe-1a2b3c4d-host-20260101T120000Z_s9223372036854775807.backup"}) {
    EXPECT_FALSE(names.parse(name)) << name;
  }
}

TEST_F(backup_schedule_test, a_failure_is_retried_before_the_next_interval) {
  EXPECT_EQ(next_backup_round({noon, {}, {}}, 12h, noon + 1min), noon + 61min);
  EXPECT_EQ(next_backup_round({noon, {}, {}}, 12h, noon + 1min, directory_listing_period), noon + 6min);
  EXPECT_EQ(next_backup_round({noon, {}, {}}, 12h, noon + 700min), noon + 12h);
  EXPECT_EQ(next_backup_round({noon, {}, {"UploadFailed", ""}}, 12h, noon + 1min), noon + 6min);
  EXPECT_EQ(next_backup_round({}, 10s, noon), noon + 10s);
}

TEST_F(backup_schedule_test, a_backup_is_stale_after_two_intervals) {
  EXPECT_EQ(backup_problem({noon, {}, {}}, 12h, noon + 24h).reason, "");
  EXPECT_EQ(backup_problem({noon, {}, {}}, 12h, noon + 25h).reason, "BackupStale");
  EXPECT_EQ(backup_problem({noon, {}, {"BackupFailed", ""}}, 12h, noon + 25h).reason, "BackupFailed");
}

} // namespace
} // namespace troupe::policies::cluster

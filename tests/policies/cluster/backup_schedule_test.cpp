#include "policies/cluster/backup_schedule.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::cluster {
namespace {

using namespace std::chrono_literals;

struct backup_schedule_test : testing::Test {
  const backup_names names{"1a2b3c4d-0000", "host"};
  const api::time_point noon = api::parse_time("2026-01-01T12:00:00Z").value_or(api::time_point{});
};

TEST_F(backup_schedule_test, a_name_contains_its_time) {
  EXPECT_EQ(names.at(noon), "troupe-1a2b3c4d-host-20260101T120000Z.backup");
  EXPECT_EQ(names.time_of(names.at(noon)), noon);
  EXPECT_TRUE(names.is_partial(names.at(noon) + ".part"));
  EXPECT_FALSE(names.is_partial("download.part"));
}

TEST_F(backup_schedule_test, only_the_hosts_own_oldest_backups_expire) {
  const std::vector<std::string> present{names.at(noon),
                                         names.at(noon - 3h),
                                         names.at(noon - 1h),
                                         names.at(noon - 2h),
                                         names.at(noon - 9h) + ".keep",
                                         backup_names("1a2b3c4d", "host-2").at(noon - 9h),
                                         backup_names("1a2b3c4d", "most").at(noon - 9h),
                                         backup_names("ffffffff", "host").at(noon - 9h),
                                         "troupe-1a2b3c4d-host-before_upgrade_1.backup"};
  EXPECT_THAT(names.expired(present, 2, noon), testing::ElementsAre(names.at(noon - 3h), names.at(noon - 2h)));
  EXPECT_THAT(names.expired(present, 5, noon), testing::IsEmpty());
}

TEST_F(backup_schedule_test, a_backup_from_the_future_neither_delays_nor_displaces_others) {
  const std::vector<std::string> present{names.at(noon + 9000h), names.at(noon - 13h)};
  EXPECT_TRUE(is_backup_due(names.newest(present, noon), 12h, noon));
  EXPECT_THAT(names.expired(present, 1, noon), testing::IsEmpty());
}

TEST_F(backup_schedule_test, a_failure_is_retried_before_the_next_interval) {
  EXPECT_EQ(next_backup_round({noon, {}, {}}, 12h, noon + 1min), noon + 12h);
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

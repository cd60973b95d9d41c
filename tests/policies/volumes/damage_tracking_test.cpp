#include "policies/volumes/damage_tracking.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

command_report report_with_health(backup_health health) {
  return {.items = {backup_item{{.id = "a.backup", .health = health}, "/backups/"}}};
}

TEST(damage_tracking_test, the_store_remembers_damage_until_the_destination_has_recorded_a_check) {
  const auto damaged = report_with_health(backup_health::damaged);
  auto verified = report_with_health(backup_health::verified);
  unrecorded_damage damage;
  EXPECT_FALSE(add_unrecorded_backups(damage, damaged, damaged));
  EXPECT_TRUE(add_unrecorded_backups(damage, damaged, verified));
  EXPECT_EQ(damage.encode(), R"({"backups":["/backups/a.backup"]})");

  verified.errors = {"read-only file system"};
  EXPECT_FALSE(forget_checked_backups(damage, verified));
  verified.errors.clear();
  EXPECT_TRUE(forget_checked_backups(damage, verified));
  EXPECT_TRUE(damage.backups.empty());
}

} // namespace
} // namespace troupe::policies::cluster

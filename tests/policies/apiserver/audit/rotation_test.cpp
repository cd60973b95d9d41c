#include "policies/apiserver/audit/rotation.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::audit {
namespace {

const auto now = *api::parse_time("2026-11-22T16:02:28.123Z");

TEST(audit_rotation, old_files_have_their_time_in_the_name) {
  EXPECT_EQ(backup_name("audit.log", now), "audit-2026-11-22T16-02-28.123.log");
  EXPECT_EQ(backup_name("audit", now), "audit-2026-11-22T16-02-28.123");
}

TEST(audit_rotation, the_oldest_files_go_by_number_and_by_age) {
  std::vector<std::string> there{"audit.log", "other-2020-01-01T00-00-00.000.log", "audit-notes.log"};
  for (int days : {1, 2, 3, 10})
    there.push_back(backup_name("audit.log", now - std::chrono::days(days)));
  using names = std::vector<std::string>;
  EXPECT_EQ(outdated("audit.log", there, {.megabytes = 1}, now), names{});
  EXPECT_EQ(outdated("audit.log", there, {.backups = 2}, now), (names{there[5], there[6]}));
  EXPECT_EQ(outdated("audit.log", there, {.days = 7}, now), names{there[6]});
}

} // namespace
} // namespace troupe::policies::audit

#include "policies/backup/interface/retirement.hpp"
#include "policies/framework/invariant.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(retirement_test, a_lineage_must_have_been_idle_for_a_day) {
  const backup_list all{{.lineage = "old"}};
  const auto is_allowed = [&](const char* lineage, bool force, int hours) {
    return check_retirement(all, lineage, {}, force, api::time_point(std::chrono::hours(hours))).has_value();
  };
  EXPECT_FALSE(is_allowed("old", false, 23));
  EXPECT_TRUE(is_allowed("old", true, 23));
  EXPECT_TRUE(is_allowed("old", false, 24));
  EXPECT_FALSE(is_allowed("unknown", true, 24));
}

TEST(retirement_test, only_superseded_backups_without_a_needed_key_are_deleted) {
  backup_list all{{.id = "a", .sequence = 1, .lineage = "old"},
                  {.id = "b", .sequence = 2, .lineage = "old"},
                  {.id = "c", .sequence = 3, .lineage = "own"}};
  EXPECT_TRUE(plan_retirement(all, "old", "own", false).deleted.empty());
  all.back().health = backup_health::verified;
  EXPECT_EQ(plan_retirement(all, "old", "own", false).deleted.size(), 2U);
  const auto plan = plan_retirement(all, "old", "own", true);
  ASSERT_EQ(plan.deleted.size(), 1U);
  EXPECT_EQ(plan.deleted[0].id, "a");
  EXPECT_EQ(plan.reasons_to_keep.size(), 1U);
}

TEST(retirement_test, the_own_lineage_violates_an_invariant) {
  EXPECT_THROW(static_cast<void>(plan_retirement({}, "own", "own", false)), invariant_violation);
  EXPECT_TRUE(violation_record::take());
}

} // namespace
} // namespace troupe::policies::cluster

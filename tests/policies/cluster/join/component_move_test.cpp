#include "policies/cluster/join/component_move.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::joining {
namespace {

error_or<move_plan> planned_move(component moved, const std::string& from, const std::string& to) {
  const auto listing = api::json::parse(R"({"leaders": {"scheduler": "b"}, "items": [
    {"name": "a", "components": ["scheduler", "dns"]}, {"name": "b", "components": ["scheduler", "dns"]},
    {"name": "c", "components": ["scheduler"]}, {"name": "d", "components": []}]})");
  return plan_move({moved}, from, to, listing.as_object());
}

TEST(component_move, only_the_leader_moves) {
  const auto plan = planned_move(component::scheduler, "", "d").value();
  EXPECT_EQ(plan.sources.size(), 1U);
  EXPECT_TRUE(plan.sources.contains("b"));
  EXPECT_EQ(plan.reduction, "");
}

TEST(component_move, a_target_that_has_the_component_reduces_the_replicas) {
  const auto implied = planned_move(component::scheduler, "", "c").value();
  EXPECT_TRUE(implied.reduction.ends_with("from 3 to 1") && implied.needs_consent);
  const auto named = planned_move(component::scheduler, "a", "c").value();
  EXPECT_TRUE(named.reduction.ends_with("from 3 to 2") && !named.needs_consent);
}

TEST(component_move, the_source_must_be_unambiguous) {
  EXPECT_EQ(planned_move(component::dns, "", "d").error().message(), "dns runs on a, b; choose one with --from");
  EXPECT_EQ(planned_move(component::dns, "c", "d").error().message(), "c does not have dns");
  EXPECT_FALSE(planned_move(component::dns, "a", "a"));
}

} // namespace
} // namespace troupe::policies::joining

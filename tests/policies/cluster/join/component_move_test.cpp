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

TEST(component_move, a_recorded_move_resumes_without_consent_until_another_change_ends_it) {
  const component_set moved{component::scheduler};
  std::vector<cluster::node_record> nodes(2);
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    nodes[i].id = i + 1;
    nodes[i].name = std::to_string(i + 1);
    nodes[i].place(moved);
  }
  placement_change change{.node = "2", .add = moved};
  change.sources["1"] = moved;
  const auto stored = record_moves("", decode_placement_change(encode(change)).value(), nodes);
  auto listing = describe_placement({.nodes = nodes}, {});
  listing["moves"] = unfinished_moves(stored, nodes);
  const auto plan = plan_move(moved, "", "2", listing).value();
  EXPECT_TRUE(plan.sources == change.sources && plan.reduction.empty());
  EXPECT_EQ(record_moves(stored, change, nodes), stored);
  EXPECT_EQ(record_moves(stored, {.node = "1", .remove = moved}, nodes), "");
  EXPECT_EQ(record_moves(stored, {.node = "2", .add = moved}, nodes), "");
  nodes[0].removed = true;
  EXPECT_TRUE(unfinished_moves(stored, nodes).empty());
}

TEST(component_move, the_source_must_be_unambiguous) {
  EXPECT_EQ(planned_move(component::dns, "", "d").error().message(), "dns runs on a, b; choose one with --from");
  EXPECT_EQ(planned_move(component::dns, "c", "d").error().message(), "c does not have dns");
  EXPECT_FALSE(planned_move(component::dns, "a", "a"));
}

} // namespace
} // namespace troupe::policies::joining

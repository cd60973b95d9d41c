#include "policies/kubelet/volumes/node_drivers.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::volumes {
namespace {

TEST(node_drivers, a_node_lists_each_driver_once) {
  auto node = api::object::make({{"metadata", {{"name", "n"}, {"uid", "u"}}}});
  auto one = api::object::make(with_driver(nullptr, *node, {.name = "a", .node_id = "1"}));
  EXPECT_EQ(api::string_at(*api::array_at(one->metadata(), {"ownerReferences"})->begin(), {"uid"}), "u");
  auto two = api::object::make(with_driver(one.get(), *node, {.name = "b", .node_id = "2", .volumes_max = 3}));
  auto again = api::object::make(with_driver(two.get(), *node, {.name = "a", .node_id = "4"}));
  EXPECT_EQ(api::json::serialize(again->spec()),
            R"({"drivers":[{"name":"a","nodeID":"4","topologyKeys":[]},)"
            R"({"name":"b","nodeID":"2","topologyKeys":[],"allocatable":{"count":3}}]})");
  EXPECT_EQ(with_driver(again.get(), *node, {.name = "a", .node_id = "4"}), again->body());
  EXPECT_EQ(api::json::serialize(without_driver(*one, "a").at("spec")), R"({"drivers":[]})");
}

TEST(node_drivers, a_node_is_only_changed_where_it_says_something_else) {
  node_driver about{.name = "a", .node_id = "1", .topology = {{"zone", "z"}}};
  auto node = api::object::make({{"metadata", {{"name", "n"}}}});
  auto changes = node_changes(*node, about);
  auto changed = api::object::make(changes);
  EXPECT_EQ(api::string_at(changed->labels(), {"zone"}), "z");
  EXPECT_TRUE(node_changes(*changed, about).empty());
}

TEST(node_drivers, a_driver_needs_an_id_and_cannot_move_its_node_to_another_zone) {
  const auto node = api::object::parse(R"({"metadata":{"labels":{"zone":"a"}}})");
  EXPECT_TRUE(
      check_driver_registration(*node, {.name = "d", .node_id = "1", .topology = {{"zone", "a"}, {"rack", "1"}}}));
  EXPECT_FALSE(check_driver_registration(*node, {.name = "d", .node_id = "1", .topology = {{"zone", "b"}}}));
  EXPECT_FALSE(check_driver_registration(*node, {.name = "d"}));
}

TEST(node_drivers, a_huge_volume_limit_fits_the_api) {
  const auto body = with_driver(nullptr, *api::object::parse("{}"), {.name = "d", .volumes_max = INT64_MAX});
  EXPECT_EQ(api::int_at(body.at("spec").at("drivers").at(0), {"allocatable", "count"}), INT32_MAX);
}

} // namespace
} // namespace troupe::policies::volumes

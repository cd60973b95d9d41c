#include "policies/framework/stock_node.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(stock_node, members_and_hollow_nodes_are_troupe_nodes) {
  const std::vector<node_record> members{{.id = 1, .name = "member"}, {.id = 2, .name = "former", .removed = true}};
  const auto hollow = api::object::parse(R"({"metadata":{"name":"h","labels":{"troupe.dev/hollow":"true"}}})");
  const auto stock = api::object::parse(R"({"metadata":{"name":"s"}})");
  EXPECT_TRUE(is_troupe_node("member", nullptr, members));
  EXPECT_TRUE(is_troupe_node("h", hollow.get(), members));
  EXPECT_FALSE(is_troupe_node("former", nullptr, members));
  EXPECT_FALSE(is_troupe_node("s", stock.get(), members));
}

} // namespace
} // namespace troupe::policies::cluster

#include "policies/scheduler/cluster.hpp"
#include "tests/policies/scheduler/town.hpp"

namespace troupe::policies::scheduling {
namespace {

using topology_test = town;

TEST_F(topology_test, labels_of_nodes_make_domains) {
  auto& zones = all.topology_of("zone");
  EXPECT_EQ(zones.size, 2);
  auto of = [&](std::string_view node) { return all.topology_of("zone").of(all.slot_of(node)); };
  EXPECT_EQ(of("a1"), of("a2"));
  EXPECT_NE(of("a1"), of("b1"));
  all.put_node(node_object({.name = "a2", .labels = R"({"zone": "b"})"}));
  EXPECT_EQ(of("a2"), of("b1"));
  all.put_node(node_object({.name = "c1"}));
  EXPECT_EQ(of("c1"), topology::none);
  domain_counts counts(all.topology_of("zone"));
  counts.add_at(all.slot_of("a2"), 3);
  counts.add_at(all.slot_of("c1"), 5);
  EXPECT_EQ(counts.at(all.slot_of("b1")), 3);
  EXPECT_EQ(counts.at(all.slot_of("c1")), 0);
}

} // namespace
} // namespace troupe::policies::scheduling

#include "policies/cluster/member_health.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

struct member_health_test : testing::Test {
  [[nodiscard]] std::string missing(const node_identity& self, const std::set<std::uint64_t>& linked) const {
    std::string out;
    for (const auto& problem : missing_members(self, nodes, linked))
      out.append(problem.subject).append(" ");
    return out;
  }
  node_identity server{1, "a", true}, agent{4, "w", false};
  std::vector<node_record> nodes{{1, "a", true}, {2, "b", true}, {3, "c", true}, {4, "w", false}, {5, "x", false}};
};

TEST_F(member_health_test, each_expected_link_is_checked) {
  EXPECT_EQ(missing(server, {2, 3, 4, 5}), "");
  EXPECT_EQ(missing(server, {2, 4}), "nodes/c nodes/x ");
  EXPECT_EQ(missing(agent, {1, 2}), "nodes/c ");
  nodes[2].removed = true;
  EXPECT_EQ(missing(agent, {1, 2}), "");
}

TEST_F(member_health_test, a_component_needs_a_reachable_host_unless_it_is_disabled) {
  nodes.resize(2);
  const auto others = placeable_components - component_set{component::scheduler};
  nodes[0].place(others);
  EXPECT_EQ(missing(server, {2}), "");
  EXPECT_EQ(missing(server, {}), "nodes/b scheduler ");
  nodes[1].removed = true;
  EXPECT_EQ(missing(server, {}), "scheduler ");
  nodes[0].placed = placement{others, {component::scheduler}};
  EXPECT_EQ(missing(server, {}), "");
}

TEST_F(member_health_test, membership_needs_a_record_and_links) {
  EXPECT_TRUE(links_prove_membership(server, nodes, {2, 3}));
  EXPECT_FALSE(links_prove_membership(server, nodes, {2, 4}));
  EXPECT_TRUE(links_prove_membership(agent, nodes, {2}));
  EXPECT_FALSE(links_prove_membership(agent, nodes, {}));
  EXPECT_FALSE(links_prove_membership({6, "newer", false}, nodes, {1, 2, 3}));
}

TEST_F(member_health_test, a_node_that_is_cut_off_reports_itself) {
  for (const auto& node : {server, agent}) {
    const auto found = missing_members(node, nodes, {}, false);
    ASSERT_EQ(found.size(), 1U);
    EXPECT_EQ(found[0].reason, "NodeIsolated");
    EXPECT_EQ(found[0].subject, "nodes/" + node.name);
  }
  EXPECT_EQ(missing_members(server, nodes, {2, 4, 5}, false).at(0).subject, "nodes/c");
}

} // namespace
} // namespace troupe::policies::cluster

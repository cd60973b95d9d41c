#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/restoration.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::joining {
namespace {

struct readmission_test : testing::Test {
  [[nodiscard]] auto returns(const cluster::node_identity& node, const std::string& pod_cidr) const {
    renew_request request;
    request.placed = cluster::placement{cluster::placeable_components};
    request.pod_cidr = pod_cidr;
    return readmit(node, request, view);
  }
  cluster_view view{.nodes = {{.id = 1, .name = "a", .control_plane = true, .pod_cidr = "10.0.0.0/24"},
                              {.id = 2, .name = "old", .pod_cidr = "10.0.1.0/24"},
                              {.id = 3, .name = "gone", .pod_cidr = "10.0.2.0/24", .removed = true}},
                    .cluster_cidr = "10.0.0.0/16"};
};

TEST_F(readmission_test, a_worker_keeps_its_id_and_pod_cidr_and_gains_no_trust) {
  const auto node = returns({4, "new", false}, "10.0.2.0/24").value();
  EXPECT_EQ(node.id, 4U);
  EXPECT_EQ(node.pod_cidr, "10.0.2.0/24");
  EXPECT_EQ(node.components(), cluster::worker_components);
}

TEST_F(readmission_test, conflicts_and_control_plane_nodes_are_rejected) {
  EXPECT_FALSE(returns({4, "new", true}, "10.0.2.0/24"));
  EXPECT_FALSE(returns({4, "old", false}, "10.0.2.0/24"));
  for (const auto* cidr : {"", "x", "10.0.1.0/24", "10.1.0.0/24", "10.0.128.0/17"}) {
    EXPECT_FALSE(returns({4, "new", false}, cidr)) << cidr;
  }
}

TEST_F(readmission_test, later_joins_leave_the_next_pod_cidrs_free) {
  EXPECT_EQ(free_pod_range(view.cluster_cidr, view.nodes, 1), "10.0.158.0/24");
  EXPECT_EQ(free_pod_range(view.cluster_cidr, view.nodes, 2), "10.0.60.0/24");
  EXPECT_EQ(free_pod_range("10.0.0.0/23", {view.nodes[1]}, 1), "10.0.0.0/24");
}

TEST_F(readmission_test, the_roster_adds_nodes_but_undoes_no_removal) {
  const auto replaced = add_newer_nodes(view.nodes, {{.id = 3, .name = "gone"},
                                                     {.id = 4, .name = "brief", .removed = true},
                                                     {.id = 5, .name = "new", .pod_cidr = "10.0.1.0/24"}});
  EXPECT_EQ(replaced, std::set<std::string>{"old"});
  ASSERT_EQ(view.nodes.size(), 5U);
  for (const auto& node : view.nodes) {
    EXPECT_EQ(node.removed, node.id != 1 && node.id != 5) << node.name;
  }
}

} // namespace
} // namespace troupe::policies::joining

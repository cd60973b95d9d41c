#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "policies/cluster/join/admission.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::cluster {
namespace {

TEST(node_network, the_route_to_the_control_plane_counts_first_and_removed_nodes_are_no_peers) {
  node_list records{{1, "self", true, true, "10.0.0.1"},
                    {2, "worker", false, true, "10.0.0.2"},
                    {3, "voter", true, true, "10.0.0.3"},
                    {4, "removed", true, true, "10.0.0.4"}};
  records.back().removed = true;
  const auto request = address_request_of({}, {}, records);
  EXPECT_EQ(request.recorded, "10.0.0.1");
  EXPECT_EQ(request.peers, (std::vector<text::ip_address>{0x0a000003, 0x0a000002}));
}

TEST(node_network, older_releases_can_neither_open_nor_join_a_vxlan_cluster) {
  cluster_config config;
  config.network = "vxlan";
  EXPECT_GT(api::int_at(instance_document(config), {"version"}), 5);
  const policies::joining::cluster_settings settings{.cluster_cidr = config.cluster_cidr, .network = "vxlan"};
  EXPECT_TRUE(policies::joining::validate_join_network({}, settings));
  EXPECT_FALSE(policies::joining::validate_join_network({.vxlan = false}, settings));
}

} // namespace
} // namespace troupe::actors::cluster

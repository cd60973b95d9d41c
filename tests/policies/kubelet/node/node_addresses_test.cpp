#include "policies/kubelet/node/node_object.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::node {

TEST(node_addresses, a_change_replaces_the_list_and_keeps_the_addresses_of_the_cloud) {
  const api::json::object ipv4{{"type", "InternalIP"}, {"address", "10.0.0.1"}},
      ipv6{{"type", "InternalIP"}, {"address", "fd00::1"}}, external{{"type", "ExternalIP"}, {"address", "192.0.2.1"}},
      replace{{"$patch", "replace"}};
  const api::json::object stored{{"addresses", api::json::array{ipv4, external}}},
      dual{{"addresses", api::json::array{ipv4, ipv6}}}, single{{"addresses", api::json::array(1, ipv4)}};
  EXPECT_EQ(addresses_patch(stored, dual, false), (api::json::array{ipv4, ipv6, external, replace}));
  EXPECT_EQ(addresses_patch(dual, single, false), (api::json::array{ipv4, replace}));
  EXPECT_EQ(addresses_patch(stored, single, true), (api::json::array{ipv4, replace}));
  EXPECT_FALSE(addresses_patch(stored, single, false));
}

} // namespace troupe::policies::node

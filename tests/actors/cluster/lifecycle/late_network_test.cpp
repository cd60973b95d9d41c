#include "actors/cluster/lifecycle/late_network.hpp"
#include "actors/cluster/process/machine.hpp"
#include "tests/actors/cluster/lifecycle/server.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::cluster {
namespace {

TEST(late_network, an_address_that_was_asked_for_is_not_replaced) {
  auto node = running_as({});
  node.config.node_ip = node.flags.node_ip = no_address;
  EXPECT_FALSE(requests_restart(late_network_step(), node));
  node.flags.node_ip.clear();
  EXPECT_EQ(requests_restart(late_network_step(), node), host_address() != no_address);
  node.config.node_ip = "192.0.2.1";
  EXPECT_FALSE(requests_restart(late_network_step(), node));
}

} // namespace
} // namespace troupe::actors::cluster

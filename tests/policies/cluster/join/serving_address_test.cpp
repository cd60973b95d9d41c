#include "policies/cluster/join/serving_address.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::joining {
namespace {

TEST(serving_address, a_worker_gets_no_address_of_an_api_server) {
  cluster::node_record server, worker;
  server.control_plane = true;
  server.address = "fd00::1";
  worker.control_plane = false;
  worker.address = "192.0.2.2";
  for (const auto& node : {server, worker})
    EXPECT_EQ(serving_addresses(node, {server}, {"10.96.0.1"}), std::vector{node.address});
  for (const auto* address : {"fd00:0::1", "10.96.0.1", "::ffff:10.96.0.1", "127.0.0.2", "0.0.0.0", "kubernetes"}) {
    worker.address = address;
    EXPECT_TRUE(serving_addresses(worker, {server}, {"10.96.0.1"}).empty()) << address;
  }
}

} // namespace
} // namespace troupe::policies::joining

#include "policies/cluster/join/serving_address.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::joining {
namespace {

TEST(serving_address, a_worker_gets_no_address_of_an_api_server) {
  cluster::node_record server, worker;
  server.id = 1;
  server.control_plane = true;
  server.address = "fd00::1";
  worker.control_plane = false;
  worker.address = "192.0.2.2";
  for (const auto& node : {server, worker})
    EXPECT_EQ(serving_addresses(node, node.address, {server}, {{"10.96.0.1"}}), std::vector{node.address});
  for (const auto* address : {"fd00:0::1", "10.96.0.1", "::ffff:10.96.0.1", "127.0.0.2", "0.0.0.0", "kubernetes"}) {
    worker.address = address;
    EXPECT_TRUE(serving_addresses(worker, address, {server}, {{"10.96.0.1"}}).empty()) << address;
  }
}

TEST(serving_address, a_worker_gets_no_address_of_a_service_a_pod_or_another_machine) {
  const cluster::node_record other{.id = 3, .name = "other", .control_plane = false, .address = "192.0.2.3"};
  const auto stock = api::object::make(api::parse_or_empty(R"({"apiVersion":"v1","kind":"Node",
      "metadata":{"name":"stock"},"status":{"addresses":[{"type":"InternalIP","address":"192.0.2.4"}]}})"),
                                       1);
  const auto added = api::object::make(api::parse_or_empty(R"({"spec":{"cidrs":["10.200.0.0/24"]}})"));
  const reserved_names reserved{{}, "10.96.0.0/16,10.244.0.0/16,fd00:1::/56", {stock}, {added}};
  const auto is_granted = [&](const std::string& address, std::string_view source) {
    const cluster::node_record node{.id = 2, .name = "worker", .control_plane = false, .address = address};
    return !serving_addresses(node, source, {node, other}, reserved).empty();
  };
  for (const auto* address : {"10.96.0.10", "10.200.0.10", "10.244.3.7", "fd00:1::5"})
    EXPECT_FALSE(is_granted(address, address)) << address;
  for (const auto* address : {"192.0.2.3", "192.0.2.4"}) {
    EXPECT_FALSE(is_granted(address, "192.0.2.2")) << address;
    EXPECT_TRUE(is_granted(address, address)) << "two nodes can share a machine";
  }
  EXPECT_TRUE(is_granted("192.0.2.2", "198.51.100.1")) << "a node can be behind NAT";
}

} // namespace
} // namespace troupe::policies::joining

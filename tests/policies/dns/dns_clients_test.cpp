#include "policies/dns/dns_clients.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::services {
namespace {

TEST(dns_clients, are_pods_members_and_nodes_but_not_the_rest_of_the_lan) {
  api::object_table nodes;
  nodes.put(api::object::parse(
      R"({"metadata": {"name": "stock"}, "status": {"addresses": [{"type": "InternalIP", "address": "192.0.2.7"}]}})"));
  std::vector<cluster::node_record> members(2);
  members[0].address = "192.0.2.1";
  members[1].address = "192.0.2.2";
  members[1].removed = true;
  const auto clients = dns_clients_of({"10.244.0.0/16"}, members, nodes);
  for (const auto* address : {"10.244.0.1", "10.244.255.254", "192.0.2.1", "192.0.2.7"})
    EXPECT_TRUE(clients.admits(parse_address(address).value_or(0))) << address;
  for (const auto* address : {"10.245.0.1", "192.0.2.2", "192.0.2.3"})
    EXPECT_FALSE(clients.admits(parse_address(address).value_or(0))) << address;
}

TEST(dns_client_routes, pods_of_a_plugins_pool_are_admitted_but_not_the_lan) {
  const auto ip = [](const char* address) { return text::parse_ip(address).value(); };
  const dns_clients clients{{}, {ip("192.168.1.2")}};
  const std::vector<client_route> routes{
      {{ip("0.0.0.0"), 0}, ip("192.168.1.2"), true},    {{ip("192.168.1.0"), 24}, {}, true},
      {{ip("10.0.0.0"), 8}, ip("192.168.1.254"), true}, {{ip("10.0.1.0"), 24}, {}, false},
      {{ip("10.0.2.0"), 24}, ip("192.168.1.2"), true},  {{ip("192.0.2.0"), 24}, {}, false}};
  for (const auto* pod : {"10.0.1.5", "10.0.2.5"})
    EXPECT_TRUE(clients.admits_by_route(ip(pod), routes)) << pod;
  for (const auto* other : {"192.168.1.9", "10.0.3.5", "172.16.0.1", "192.0.2.1"})
    EXPECT_FALSE(clients.admits_by_route(ip(other), routes)) << other;
}

} // namespace
} // namespace troupe::policies::services

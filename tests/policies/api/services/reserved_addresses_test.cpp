#include "policies/api/services/serving_hosts.hpp"
#include "tests/policies/proxy/services/objects.hpp"
#include <fmt/format.h>

namespace troupe::policies::services {
namespace {

TEST(reserved_addresses_test, no_service_captures_them) {
  reserved_addresses reserved{.ranges = {parse_span("10.96.0.0/16").value_or(address_span{}),
                                         parse_span("10.244.0.0/16").value_or(address_span{})},
                              .cluster_ips = {parse_address("10.200.0.1").value_or(0)},
                              .tcp_ports = {6440}};
  reserved.add_node(*object_of(R"({"metadata": {"annotations": {"troupe.dev/ingress-ports": "80,443"}}, "status": {
    "addresses": [{"address": "192.0.2.2"}], "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}}}})"));
  node_port_index node_ports;
  const auto holder = service_of(R"({"type":"NodePort","ports":[{"port":80,"nodePort":1010}]})");
  EXPECT_TRUE(node_ports.update({"a", "holder"}, holder.get()).empty());
  struct destination {
    std::string address;
    int port;
    std::string proto;
    bool as_external_ip, as_balancer;
  };
  const destination all[] = {{"192.0.2.2", 6440, "TCP", false, false},  {"192.0.2.2", 6440, "UDP", true, true},
                             {"192.0.2.2", 10250, "TCP", false, false}, {"192.0.2.2", 22, "TCP", false, false},
                             {"192.0.2.2", 8472, "UDP", false, false},  {"192.0.2.2", 30080, "TCP", false, false},
                             {"192.0.2.2", 443, "TCP", false, true},    {"192.0.2.2", 81, "TCP", true, true},
                             {"192.0.2.8", 6440, "TCP", true, true},    {"10.96.0.1", 443, "TCP", false, false},
                             {"192.0.2.2", 1010, "TCP", false, false},  {"192.0.2.2", 1010, "UDP", true, true},
                             {"10.200.0.1", 80, "TCP", false, false},   {"10.244.1.5", 80, "TCP", false, false}};
  for (auto& [address, port, proto, as_external_ip, as_balancer] : all) {
    const auto spec = R"({"type":"LoadBalancer","clusterIP":"10.96.0.9","ports":[{"protocol":")" + proto +
                      R"(","port":)" + std::to_string(port) + "}]";
    routes_view view{"n1", 0, parse_address("192.0.2.1").value_or(0), &reserved};
    view.node_ports = &node_ports;
    auto external = routes_of(*service_of(fmt::format(R"({},"externalIPs":["{}"]}})", spec, address)), {}, view);
    auto balanced =
        routes_of(*service_of(spec + "}", R"({"loadBalancer":{"ingress":[{"ip":")" + address + "\"}]}}"), {}, view);
    EXPECT_EQ(external.routes.size(), as_external_ip ? 2u : 1u) << address << ':' << port;
    EXPECT_EQ(external.problems.contains("AddressReserved"), !as_external_ip) << address << ':' << port;
    EXPECT_EQ(balanced.routes.size(), as_balancer ? 2u : 1u) << address << ':' << port;
  }
}

TEST(reserved_addresses_test, a_node_port_does_not_capture_the_api_server) {
  const reserved_addresses reserved{.tcp_ports = {6443}};
  const auto service =
      service_of(R"({"type":"NodePort","clusterIP":"10.96.0.9","ports":[{"port":80,"nodePort":6443}]})");
  const auto found = routes_of(*service, {}, {.node = "n1", .reserved = &reserved});
  EXPECT_EQ(found.routes.size(), 1U);
  EXPECT_TRUE(found.problems.contains("AddressReserved"));
}

TEST(reserved_addresses_test, a_low_node_port_is_reserved_only_while_it_is_allocated) {
  node_port_index index;
  const auto balancer = service_of(R"({"type":"LoadBalancer","ports":[{"port":1010}]})");
  const auto holder = service_of(R"({"type":"NodePort","ports":[{"port":80,"nodePort":1010}]})");
  EXPECT_TRUE(index.update({"a", "balancer"}, balancer.get()).empty());
  EXPECT_EQ(index.update({"a", "holder"}, holder.get()).size(), 1U);
  EXPECT_TRUE(index.contains(true, 1010));
  EXPECT_FALSE(index.contains(false, 1010));
  EXPECT_EQ(index.update({"a", "holder"}, nullptr).size(), 1U);
  EXPECT_FALSE(index.contains(true, 1010));
}

TEST(reserved_addresses_test, every_port_of_a_node_is_reserved_in_every_field) {
  const auto node = parse_address("192.0.2.1").value_or(ip_address());
  const reserved_addresses reserved{.nodes = {node}, .tcp_ports = {6443, 30'443}, .ingress_ports = {{node, {80}}}};
  for (const std::uint16_t port : std::vector<std::uint16_t>{22, 80, 6353, 6443, 10249, 10256, 30'443}) {
    EXPECT_NE(reserved.node_port_conflict(true, port), "") << port;
    EXPECT_NE(reserved.conflict(node, true, port, false), "") << port;
  }
  EXPECT_EQ(reserved.node_port_conflict(true, 30'444), "");
  EXPECT_EQ(reserved.node_port_conflict(false, 22), "");
}

TEST(reserved_addresses_test, ssh_is_reserved_on_further_addresses_of_the_host) {
  const auto address = parse_address("198.51.100.1").value_or(ip_address());
  const reserved_addresses reserved{.host = {address}};
  EXPECT_EQ(reserved.conflict(address, true, 22, false), "is reserved for SSH");
  EXPECT_EQ(reserved.conflict(address, true, 22, true), "");
  const auto relayed = api::object::parse(R"({"spec":{"type":"LoadBalancer","clusterIP":"10.96.0.9",
    "ports":[{"port":22}]},"status":{"loadBalancer":{"ingress":[{"ip":"2001:db8::1"}]}}})");
  EXPECT_TRUE(routes_of(*relayed, {}, {.node = "n1"}).problems.contains("AddressReserved"));
}

} // namespace
} // namespace troupe::policies::services

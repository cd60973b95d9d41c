#include "policies/cluster/node_address.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

struct node_address_test : testing::Test {
  host_network host;
  address_request request;
  address_tracker tracker;
  std::chrono::seconds now{0};

  static text::ip_address ip(std::string_view address) { return text::parse_strict_ip(address).value(); }
  host_address& add(const std::string& interface, std::string_view cidr) {
    const auto range = text::parse_cidr(cidr).value();
    return host.addresses.emplace_back(host_address{range.base, range.prefix, interface});
  }
  void flush(std::string_view interface) {
    std::erase_if(host.addresses, [&](const auto& each) { return each.interface == interface; });
  }
  default_route& route(const std::string& interface, std::string_view gateway, std::uint32_t metric = 0) {
    return host.default_routes.emplace_back(default_route{text::family_of(gateway), interface, metric, ip(gateway)});
  }
  void peer(std::string_view address, std::string_view source) {
    request.peers = {ip(address)};
    host.peer_routes = {{ip(address), ip(source)}};
  }
  void two_interfaces() {
    add("eth0", "10.0.0.1/24");
    add("eth1", "192.0.2.1/24");
    route("eth1", "192.0.2.254", 100);
  }
  [[nodiscard]] std::string chosen() const { return choose_addresses(host, request).list(); }
  /// Returns the first switch within that time.
  std::string run_for(int seconds) {
    for (int i = 0; i < seconds; ++i)
      if (auto next = tracker.update(host, request, ++now); !next.empty()) return next;
    return {};
  }
};

TEST_F(node_address_test, follows_the_best_default_route) {
  two_interfaces();
  EXPECT_EQ(chosen(), "192.0.2.1");
  route("eth0", "10.0.0.254", 50);
  EXPECT_EQ(chosen(), "10.0.0.1");
  host.addresses[0].has_carrier = false;
  EXPECT_EQ(chosen(), "192.0.2.1");
}

TEST_F(node_address_test, prefers_the_source_of_the_route_and_then_the_subnet_of_its_gateway) {
  for (const auto* cidr : {"10.0.0.1/24", "192.0.2.1/24", "192.0.2.2/24"})
    add("br-lan", cidr);
  auto& uplink = route("br-lan", "192.0.2.254");
  EXPECT_EQ(chosen(), "192.0.2.1");
  uplink.source = ip("192.0.2.2");
  EXPECT_EQ(chosen(), "192.0.2.2");
}

TEST_F(node_address_test, skips_container_bridges_and_virtual_addresses_without_a_default_route) {
  for (const auto* name : {"lo", "docker0", "br-0123456789ab", "tr-x"})
    add(name, "172.17.0.1/16");
  add("br-lan", "192.0.2.100/32").deprecated = true;
  EXPECT_EQ(chosen(), "127.0.0.1");
  add("eth1", "169.254.1.1/16");
  EXPECT_EQ(chosen(), "169.254.1.1");
  add("br-lan", "192.0.2.1/24");
  EXPECT_EQ(chosen(), "192.0.2.1");
}

TEST_F(node_address_test, uses_the_loopback_interface_behind_an_unnumbered_uplink) {
  add("eth1", "10.0.0.1/24");
  add("lo", "192.0.2.1/32");
  route("eth0", "169.254.0.1");
  EXPECT_EQ(chosen(), "192.0.2.1");
}

TEST_F(node_address_test, takes_a_stable_ipv6_address_on_the_same_interface) {
  two_interfaces();
  request.families.push_back(text::ip_family::ipv6);
  add("eth1", "fe80::1/64");
  add("eth1", "fd01::a/64").temporary = true;
  add("eth1", "fd01::b/64").tentative = true;
  add("eth1", "fd01::c/64").deprecated = true;
  EXPECT_EQ(chosen(), "192.0.2.1");
  add("eth0", "fd00::1/64");
  add("eth1", "fd01::1/64");
  EXPECT_EQ(chosen(), "192.0.2.1,fd01::1");
  request.families = {text::ip_family::ipv6};
  peer("fd01::9", "fd01::a");
  EXPECT_EQ(chosen(), "fd01::1");
}

TEST_F(node_address_test, keeps_the_recorded_address_only_if_other_hosts_know_it) {
  two_interfaces();
  request.recorded = "10.0.0.1";
  EXPECT_EQ(chosen(), "192.0.2.1");
  peer("192.0.2.9", "192.0.2.1");
  EXPECT_EQ(chosen(), "10.0.0.1");
  request.interface = "eth1";
  EXPECT_EQ(chosen(), "192.0.2.1");
}

TEST_F(node_address_test, joins_on_the_route_to_the_cluster_and_returns_to_that_subnet) {
  two_interfaces();
  peer("10.0.0.9", "10.0.0.1");
  const auto restart = [&] {
    const auto choice = choose_addresses(host, request);
    request.subnet = choice.subnet;
    return request.recorded = choice.primary;
  };
  EXPECT_EQ(restart(), "10.0.0.1");
  flush("eth0");
  peer("10.0.0.9", "192.0.2.1");
  EXPECT_EQ(restart(), "192.0.2.1");
  add("eth0", "10.0.0.2/24");
  EXPECT_EQ(restart(), "10.0.0.2");
}

TEST_F(node_address_test, reports_flags_that_do_not_fit_the_host_and_never_overrides_them) {
  two_interfaces();
  request.current = request.given = "127.0.0.1";
  EXPECT_EQ(address_problem(host, request) + run_for(60), "");
  request.current = request.given = "203.0.113.1";
  EXPECT_TRUE(address_problem(host, request).ends_with("--node-ip 203.0.113.1"));
  EXPECT_EQ(run_for(60), "");
  request = {.interface = "wg0", .current = "127.0.0.1"};
  EXPECT_TRUE(address_problem(host, request).starts_with("--node-interface wg0"));
  EXPECT_EQ(run_for(60), "");
  add("wg0", "10.8.0.1/24");
  EXPECT_EQ(run_for(3), "10.8.0.1");
}

TEST_F(node_address_test, waits_out_a_lost_lease_and_follows_a_new_one) {
  add("eth0", "192.0.2.1/24");
  request.current = chosen();
  EXPECT_EQ(run_for(1), "");
  flush("eth0");
  EXPECT_EQ(run_for(60), "");
  EXPECT_NE(address_problem(host, request), "");
  add("eth0", "169.254.1.1/16");
  EXPECT_EQ(run_for(60), "");
  add("eth0", "192.0.2.7/24");
  EXPECT_EQ(run_for(3), "192.0.2.7");
}

TEST_F(node_address_test, ignores_flapping_routes_and_interfaces) {
  two_interfaces();
  request.current = chosen();
  const auto healthy = host;
  for (int round = 0; round < 10; ++round) {
    EXPECT_EQ(run_for(1), "");
    if (round % 2 == 0)
      flush("eth1");
    else
      route("eth0", "10.0.0.254");
    EXPECT_EQ(run_for(15), "");
    host = healthy;
  }
  host.default_routes.clear();
  EXPECT_EQ(run_for(60), "");
  route("eth0", "10.0.0.254");
  EXPECT_EQ(run_for(21), "10.0.0.1");
}

} // namespace
} // namespace troupe::policies::cluster

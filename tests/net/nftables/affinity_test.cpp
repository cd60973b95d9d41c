#include "net/nftables/affinity.hpp"
#include "net/nftables/syntax.hpp"
#include <gtest/gtest.h>

namespace troupe::net::nftables {
namespace {

const frontend web{false, false, 0x0a600009, 80}, node_port{false, false, 0, 30080};
const endpoint one{0x0af40005, 8080}, two{0x0af40006, 8080};
balance sticky(std::vector<endpoint> to) { return {std::move(to), 60}; }

element client_of(ip_address client, ip_address asked, std::uint16_t port, const endpoint& to) {
  return {.key = {value::of(client), value::of(asked), value::port(port)},
          .data = {value::of(to.address), value::port(to.port)},
          .timeout = std::chrono::seconds(60),
          .expires = std::chrono::milliseconds(9020)};
}
const std::vector<element> tcp_clients{client_of(0x0a000001, web.address, 80, one),
                                       client_of(0x0a000002, web.address, 80, two),
                                       client_of(0x0a000003, 0xc0000201, 30080, one)};

std::string restored(table_family family, const std::string& map, const std::vector<element>& clients,
                     const std::map<frontend, balance>& frontends) {
  const auto read = [&](const add_set& wanted) { return wanted.name == map ? clients : std::vector<element>(); };
  return to_text(restore_affinity({family, "t"}, read, frontends));
}

TEST(affinity_test, what_a_sticky_frontend_loses_is_lost) {
  EXPECT_TRUE(lost_endpoints({{}, {{web, sticky({one})}}, {}, {}}).empty());
  EXPECT_TRUE(lost_endpoints({{{web, {{one, two}, 0}}}, {{web, {{one}, 0}}}, {}, {}}).empty()) << "it was not sticky";
  auto lost = lost_endpoints({{{web, sticky({one, two})}}, {{web, sticky({two})}}, {}, {}});
  ASSERT_EQ(lost.size(), 1u);
  EXPECT_EQ(lost.begin()->was, one);
  EXPECT_EQ(lost_endpoints({{{web, sticky({one, two})}}, {}, {}, {}}).size(), 2u);
}

TEST(affinity_test, entries_that_lead_to_lost_endpoints_are_deleted) {
  const auto forget = [](const lost_endpoint& lost) {
    return to_text(forget_affinity("t", false, tcp_clients, {lost}));
  };
  EXPECT_EQ(forget({false, web.address, 80, one}), "delete element ip t aff_tcp { 10.0.0.1 . 10.96.0.9 . 80 }\n");
  EXPECT_EQ(forget({false, 0, 30080, one}), "delete element ip t aff_tcp { 10.0.0.3 . 192.0.2.1 . 30080 }\n");
  EXPECT_EQ(forget({true, web.address, 80, one}), "") << "another protocol";
}

TEST(affinity_test, a_new_table_keeps_the_clients_of_remaining_endpoints) {
  EXPECT_EQ(restored(table_family::ip, "aff_tcp", tcp_clients, {{web, sticky({two})}, {node_port, sticky({one})}}),
            "add element ip t aff_tcp { 10.0.0.2 . 10.96.0.9 . 80 timeout 60s expires 9020ms : 10.244.0.6 . 8080, "
            "10.0.0.3 . 192.0.2.1 . 30080 timeout 60s expires 9020ms : 10.244.0.5 . 8080 }\n");
  const frontend udp{true, false, web.address, 80};
  EXPECT_EQ(restored(table_family::ip, "aff_tcp", tcp_clients, {{web, balance{{one, two}, 0}}, {udp, sticky({one})}}),
            "");
}

TEST(affinity_test, a_new_ipv6_table_keeps_addresses_and_ports) {
  const frontend front{false, false, ip_address::any(ip_family::ipv6), 80};
  const endpoint target{ip_address::from_number(ip_family::ipv6, 5), 8080};
  const auto client = [](unsigned from, unsigned to) {
    return element{.key = {{data_type::ipv6_addr, from}},
                   .data = {{data_type::ipv6_addr, to}},
                   .timeout = std::chrono::seconds(60)};
  };
  EXPECT_EQ(restored(table_family::ip6, "to_tcp_0_80_60", {client(2, 5), client(3, 6)}, {{front, sticky({target})}}),
            "add element ip6 t port_tcp_0_80_60 { ::2 timeout 60s : 8080 }\n"
            "add element ip6 t to_tcp_0_80_60 { ::2 timeout 60s : ::5 }\n");
}

} // namespace
} // namespace troupe::net::nftables

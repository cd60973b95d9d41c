#include "net/nftables/affinity.hpp"
#include "net/nftables/script.hpp"
#include "net/nftables/syntax.hpp"
#include <gtest/gtest.h>

namespace troupe::net::nftables {
namespace {

ip_address in_fd00(std::uint32_t host) {
  return ip_address::from_number(ip_family::ipv6, text::uint128{0xfd00} << 112 | host);
}

struct client_maps_test : testing::Test {
  frontend web{false, false, in_fd00(9), 80};
  endpoint one{in_fd00(0x11), 8080}, two{in_fd00(0x12), 8080};
  client_maps maps{web, 60};
};

TEST_F(client_maps_test, exist_as_long_as_the_frontend_is_sticky) {
  script_writer writer({"t", "fd00::/112", "fd01::/56"});
  const balance both{{one, two}, 60}, first{{one}, 60};
  EXPECT_NE(to_text(writer.apply({{}, {{web, both}}, {}, {}})).find(to_text(maps.create("t"))), std::string::npos);
  EXPECT_EQ(to_text(writer.apply({{{web, both}}, {{web, first}}, {}, {}})).find(maps.name()), std::string::npos);
  EXPECT_TRUE(to_text(writer.apply({{{web, first}}, {}, {}, {}})).ends_with(to_text(maps.destroy("t"))));
}

TEST_F(client_maps_test, forget_only_the_clients_of_lost_endpoints) {
  const auto lost = lost_addresses({{{web, {{one, two}, 60}}}, {{web, {{one}, 60}}}, {}, {}});
  ASSERT_EQ(lost.size(), 1U);
  const std::vector<element> clients{{{value::of(in_fd00(0xa))}, {value::of(one.address)}},
                                     {{value::of(in_fd00(0xb))}, {value::of(two.address)}}};
  const auto commands = to_text(maps.forget("t", clients, lost.at(maps)));
  EXPECT_TRUE(commands.starts_with("delete element ip6 t to_" + maps.name() + " { fd00::b }\n")) << commands;
  EXPECT_TRUE(lost_addresses({{{web, {{one}, 60}}}, {}, {}, {}}).empty()) << "the maps are deleted as a whole";
}

} // namespace
} // namespace troupe::net::nftables

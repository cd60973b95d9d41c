#include "policies/text/address.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::services {
namespace {

TEST(address_test, reads_what_kubernetes_writes) {
  EXPECT_EQ(parse_address("10.96.0.1"), 0x0a600001u);
  EXPECT_EQ(parse_address("0.0.0.0"), 0u);
  EXPECT_EQ(parse_address("255.255.255.255"), 0xffffffffu);
  EXPECT_EQ(to_text(0x0a600001u), "10.96.0.1");
}

TEST(address_test, refuses_everything_else) {
  for (auto* bad : {"", "None", "1.2.3", "1.2.3.4.5", "1.2.3.256", "01.2.3.4", "1..2.3", "1.2.3.", ".1.2.3", "1.2.3.4 ",
                    "::ffff:1.2.3.4", "1.2.3.+4", "1.2.3.0004"})
    EXPECT_FALSE(parse_address(bad)) << bad;
}

TEST(address_test, a_dual_stack_list_has_one_item_for_each_family) {
  const std::string_view list = "fd00::/56,10.0.0.0/8";
  EXPECT_EQ(families_in(list), (std::vector{ip_family::ipv6, ip_family::ipv4}));
  EXPECT_EQ(item_for(ip_family::ipv4, list), "10.0.0.0/8");
  EXPECT_EQ(primary_item(list), "fd00::/56");
  EXPECT_EQ(item_for(ip_family::ipv6, "10.0.0.0/8"), "");
  EXPECT_TRUE(families_in("").empty());
  EXPECT_EQ(to_text(parse_address("FD00:0::FFFF").value_or(ip_address()).plus(1)), "fd00::1:0");
}

} // namespace
} // namespace troupe::policies::services

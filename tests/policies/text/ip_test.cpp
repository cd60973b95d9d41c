#include "policies/text/ip.hpp"
#include <gtest/gtest.h>

namespace troupe::text {

TEST(text_ip, only_the_strict_parser_rejects_leading_zeros) {
  EXPECT_EQ(parse_ip("010.0.00.1").value().v4(), 0x0a000001U);
  EXPECT_FALSE(parse_strict_ip("010.0.0.1"));
  EXPECT_EQ(parse_strict_ip("FD00:0::01").value().to_string(), "fd00::1");
  EXPECT_EQ(parse_strict_ip("::0.1.0.2").value().to_string(), "::1:2");
}

TEST(text_ip, rejects_malformed_input) {
  for (const auto* input : {"", "1.2.3", "1.2.3.256", "1::2::3", "fe80::1%eth0"})
    EXPECT_FALSE(parse_ip(input)) << input;
  EXPECT_FALSE(parse_ip(std::string_view("1.2.3.4\0", 8)));
  for (const auto* input : {"10.0.0.0", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-0", "::/129"})
    EXPECT_FALSE(parse_cidr(input)) << input;
}

TEST(text_ip, a_cidr_contains_addresses_of_its_own_family) {
  const auto cidr = parse_cidr("10.1.3.7/23").value();
  EXPECT_EQ(cidr.network().to_string(), "10.1.2.0");
  EXPECT_TRUE(cidr.contains(parse_ip("10.1.2.255").value()));
  EXPECT_FALSE(cidr.contains(parse_ip("10.1.4.0").value()));
  EXPECT_FALSE(parse_cidr("::/0").value().contains(cidr.base));
}

TEST(text_ip, puts_brackets_around_an_ipv6_host) {
  EXPECT_EQ(join_host_port("::1", 80), "[::1]:80");
  EXPECT_EQ(join_host_port("localhost", 80), "localhost:80");
}

} // namespace troupe::text

#include "policies/apiserver/warnings/warnings.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::warnings {
namespace {

constexpr field_path here("ip");

std::string of_ip(std::string_view ip) {
  texts out;
  about_ip(out, here, ip);
  return out.empty() ? "" : out.front();
}

texts of_cidr(std::string_view cidr) {
  texts out;
  about_cidr(out, here, cidr);
  return out;
}

TEST(address_warnings, canonical_addresses_are_fine) {
  for (auto ip : {"10.0.0.1", "::", "::1", "2001:db8::1", "1:2:3:4:5:6:7:8", "2001:db8:0:1:1:1:1:1", "::102:304", ""})
    EXPECT_EQ(of_ip(ip), "") << ip;
  for (auto cidr : {"10.0.0.0/8", "2001:db8::/32", "0.0.0.0/0", "::/0"})
    EXPECT_EQ(of_cidr(cidr), texts{}) << cidr;
}

TEST(address_warnings, other_spellings_are_named_with_the_right_one) {
  EXPECT_EQ(of_ip("2001:DB8:0:0::1"),
            R"(ip: IPv6 address "2001:DB8:0:0::1" should be in RFC 5952 canonical format ("2001:db8::1"))");
  EXPECT_EQ(of_ip("2001:db8:0:0:1:0:0:0"),
            R"(ip: IPv6 address "2001:db8:0:0:1:0:0:0" should be in RFC 5952 canonical format ("2001:db8:0:0:1::"))");
  EXPECT_EQ(of_ip("::ffff:1.2.3.4"), R"(ip: non-standard IP address "::ffff:1.2.3.4" is invalid: use "1.2.3.4")");
  EXPECT_EQ(of_cidr("2001:db8:0::/48"),
            texts{R"(ip: IPv6 CIDR value "2001:db8:0::/48" should be in RFC 5952 canonical format ("2001:db8::/48"))"});
}

TEST(address_warnings, bits_behind_the_prefix_are_ambiguous) {
  EXPECT_EQ(
      of_cidr("10.1.2.3/20"),
      texts{
          R"(ip: CIDR value "10.1.2.3/20" is ambiguous in this context (should be "10.1.0.0/20" or "10.1.2.3/32"?))"});
  EXPECT_EQ(of_cidr("2001:db8::7/64"), texts{R"(ip: CIDR value "2001:db8::7/64" is ambiguous in this context )"
                                             R"((should be "2001:db8::/64" or "2001:db8::7/128"?))"});
  EXPECT_EQ(of_cidr("::ffff:1.2.3.0/120"),
            texts{R"(ip: non-standard CIDR value "::ffff:1.2.3.0/120" is invalid: use "1.2.3.0/24")"});
}

} // namespace
} // namespace troupe::policies::warnings

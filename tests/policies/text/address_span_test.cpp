#include "policies/text/address_span.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::services {
namespace {

std::string span_text(const std::optional<address_span>& span) {
  return span ? to_text(span->first) + " " + to_text(span->last) : "none";
}

TEST(address_span_test, prefixes_ranges_and_addresses_of_both_families) {
  EXPECT_EQ(span_text(parse_span("10.1.2.3/23")), "10.1.2.0 10.1.3.255");
  EXPECT_EQ(span_text(parse_span("0.0.0.0/0")), "0.0.0.0 255.255.255.255");
  EXPECT_EQ(span_text(parse_span("10.0.0.5 - 10.0.1.9")), "10.0.0.5 10.0.1.9");
  EXPECT_EQ(span_text(parse_span("FD00::/120")), "fd00:: fd00::ff");
  EXPECT_EQ(span_text(parse_span("fd00::1")), "fd00::1 fd00::1");
  for (auto* wrong : {"", "-", "10.0.0.9-10.0.0.5", "10.0.0.1-fd00::1", "10.0.0.0/33", "10.0.0.0/", "ten", "1.2.3.4-"})
    EXPECT_FALSE(parse_span(wrong)) << wrong;
}

TEST(address_span_test, all_of_one_family_is_nothing_of_the_other) {
  EXPECT_FALSE(parse_span("::/0").value().contains(parse_any_ip("10.0.0.1").value()));
  auto all = merged({parse_span("::/0").value(), parse_span("10.1.0.0/16").value(), parse_span("fd00::/8").value(),
                     parse_span("10.0.0.0/8").value()});
  ASSERT_EQ(all.size(), 2u);
  EXPECT_EQ(span_text(all[0]), "10.0.0.0 10.255.255.255");
}

TEST(address_span_test, counting_carries) {
  EXPECT_EQ(to_text(next_address(parse_any_ip("10.0.255.255").value())), "10.1.0.0");
}

} // namespace
} // namespace troupe::policies::services

#include "policies/proxy/interface/subnet.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::network {
namespace {

TEST(node_cidrs, both_families_have_the_same_index) {
  EXPECT_EQ(node_cidrs("10.244.0.0/16,fd00:1::/56", "10.244.255.0/24"), "10.244.255.0/24,fd00:1:0:ff::/64");
  EXPECT_EQ(node_cidrs("fd00:1::/48,10.0.0.0/8", "fd00:1:0:102::/64"), "fd00:1:0:102::/64,10.1.2.0/24");
}

TEST(node_cidrs, a_cidr_without_a_counterpart_stays_alone) {
  for (const auto* own : {"", "100.64.0.0/24", "10.244.1.0/25", "10.244.16.0/24"})
    EXPECT_EQ(node_cidrs("10.244.0.0/16,fd00:1::/60", own), own);
  EXPECT_EQ(node_cidrs("10.244.0.0/16", "10.244.1.0/24"), "10.244.1.0/24");
}

TEST(node_cidrs, the_smaller_cidr_limits_the_number_of_nodes) {
  EXPECT_EQ(node_capacity("10.244.0.0/16,fd00::/60"), 16U);
  EXPECT_EQ(node_capacity("fd00::/32"), 65536U);
  EXPECT_EQ(node_capacity("10.244.0.0/25"), 0U);
  EXPECT_EQ(node_capacity(""), 0U);
}

} // namespace
} // namespace troupe::policies::network

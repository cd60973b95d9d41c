#include "policies/proxy/network/cluster_cidrs.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::network {
namespace {

/// "PODS SERVICES", or the error.
std::string chosen_cidrs(std::string_view pods, std::string_view services, const std::vector<std::string>& routes) {
  std::vector<used_network> used;
  for (const auto& route : routes)
    used.push_back({parse_subnet(route).value_or(subnet{}), route});
  const auto chosen = choose_cidrs(pods, services, used);
  if (!chosen) return chosen.error().message();
  std::string out;
  for (const auto& each : *chosen)
    out += (out.empty() ? "" : " ") + to_text(each.pods) + " " + to_text(each.services);
  return out;
}

TEST(cluster_cidrs, defaults_avoid_the_routes_of_the_host) {
  EXPECT_EQ(chosen_cidrs("", "", {"192.168.1.0/24"}), "10.244.0.0/16 10.96.0.0/16");
  EXPECT_EQ(chosen_cidrs("", "", {"10.244.7.0/24", "10.97.0.5/32"}), "10.242.0.0/16 10.98.0.0/16");
  EXPECT_EQ(chosen_cidrs("", "", {"10.0.0.0/8", "172.31.0.0/20"}), "172.28.0.0/16 172.29.0.0/16");
  EXPECT_TRUE(chosen_cidrs("", "", {"10.0.0.0/8", "172.16.0.0/12"}).starts_with("every default CIDR overlaps"));
}

TEST(cluster_cidrs, a_default_avoids_the_other_requested_cidr) {
  EXPECT_EQ(chosen_cidrs("10.96.0.0/15", "", {}), "10.96.0.0/15 10.98.0.0/16");
  EXPECT_EQ(chosen_cidrs("", "10.244.0.0/24", {}), "10.243.0.0/16 10.244.0.0/24");
}

TEST(cluster_cidrs, a_requested_cidr_may_be_inside_a_route_but_not_cover_one) {
  EXPECT_EQ(chosen_cidrs("10.42.0.0/16", "10.43.0.0/16", {"10.0.0.0/8"}), "10.42.0.0/16 10.43.0.0/16");
  EXPECT_EQ(chosen_cidrs("", "10.43.0.0/16", {"10.43.1.0/24"}),
            "--service-cidr 10.43.0.0/16 overlaps 10.43.1.0/24; choose another CIDR");
  EXPECT_TRUE(chosen_cidrs("10.42.0.0/15", "10.43.0.0/16", {}).ends_with("choose separate CIDRs"));
}

TEST(cluster_cidrs, unusable_cidrs_are_rejected) {
  for (const char* text :
       {"", "10.42.0.0", "10.42.0.0/", "10.42.0.0/16x", "10.42.0.0/25", "10.0.0.0/7", "fd00::/65", "fe80::/56",
        "10.42.0.0/16,10.43.0.0/16", "10.42.0.0/16,", "127.0.0.0/16", "169.254.0.0/16", "240.0.0.0/16"})
    EXPECT_FALSE(parse_cluster_cidr(text)) << text;
  EXPECT_EQ(parse_cluster_cidr("10.42.0.1/16").error().message(),
            "10.42.0.1/16 has host bits set; did you mean 10.42.0.0/16?");
  EXPECT_TRUE(parse_service_cidr("10.43.0.16/28"));
  EXPECT_FALSE(parse_service_cidr("10.43.0.16/29")) << "there is no room for the DNS address";
}

TEST(cluster_cidrs, the_flags_decide_the_families) {
  EXPECT_EQ(parse_cluster_cidr("FD00:0::/56, 10.42.0.0/16"), "fd00::/56,10.42.0.0/16");
  EXPECT_EQ(chosen_cidrs("fd00::/56,10.42.0.0/16", "", {"fd00:10:96::/64"}),
            "fd00::/56 fd00:10:97::/112 10.42.0.0/16 10.96.0.0/16");
  EXPECT_TRUE(chosen_cidrs("fd00::/56", "10.43.0.0/16", {}).ends_with("the same IP families in the same order"));
}

} // namespace
} // namespace troupe::policies::network

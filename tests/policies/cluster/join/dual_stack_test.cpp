#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/dual_stack.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::joining {
namespace {

cluster_settings with_cidrs(std::string pods, std::string services) {
  return {.cluster_cidr = std::move(pods), .service_cidr = std::move(services)};
}

TEST(dual_stack, only_a_second_cidr_can_be_added) {
  const auto ipv4 = with_cidrs("10.244.0.0/16", "10.96.0.0/16");
  const auto both = with_cidrs("10.244.0.0/16,fd00:1::/56", "10.96.0.0/16,fd00:2::/112");
  EXPECT_TRUE(adds_family(ipv4, both));
  EXPECT_EQ(with_second_family(ipv4, both), both);
  EXPECT_FALSE(adds_family(both, both));
  EXPECT_FALSE(adds_family(both, ipv4));
  EXPECT_FALSE(with_second_family(ipv4, with_cidrs("fd00:1::/56,10.244.0.0/16", "fd00:2::/112,10.96.0.0/16")));
  EXPECT_TRUE(validate_network_flags(ipv4, both)) << "flags from before the change stay valid";
}

TEST(dual_stack, the_new_cidrs_must_fit) {
  const auto error = [](const std::string& pods, const std::string& services) {
    const auto next = with_second_family(with_cidrs("10.244.0.0/16", "10.96.0.0/16"),
                                         with_cidrs("10.244.0.0/16" + pods, "10.96.0.0/16" + services));
    return next ? "" : next.error().message();
  };
  EXPECT_TRUE(error(",fd00:1::/56", "").starts_with("to make the cluster dual-stack, pass both"));
  EXPECT_TRUE(error(",fd00:1::/56", ",fd00:1::/112").ends_with("choose separate CIDRs"));
  EXPECT_TRUE(error(",fd00:1::/60", ",fd00:2::/112").starts_with("--cluster-cidr: fd00:1::/60 must have room"));
}

TEST(dual_stack, a_node_that_cannot_use_the_families_of_the_cluster_is_rejected) {
  const auto ipv6 = with_cidrs("fd00:1::/56", "fd00:2::/112");
  join_request request;
  request.address = "2001:db8::1";
  EXPECT_TRUE(validate_join_network(request, ipv6));
  const auto wrong_family = validate_join_network(request, with_cidrs("10.244.0.0/16", ""));
  ASSERT_FALSE(wrong_family);
  EXPECT_TRUE(wrong_family.error().message().starts_with("the cluster does not use IPv6"));
  request.ipv6 = false;
  const auto old_release = validate_join_network(request, ipv6);
  ASSERT_FALSE(old_release);
  EXPECT_TRUE(old_release.error().message().starts_with("troupe on this host does not support IPv6"));
}

} // namespace
} // namespace troupe::policies::joining

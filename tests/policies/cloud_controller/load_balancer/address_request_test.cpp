#include "policies/cloud_controller/load_balancer/address_book.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::load_balancer {

TEST(address_request_test, the_spec_takes_precedence_over_an_annotation) {
  const auto both = api::object::parse(R"({"spec": {"loadBalancerIP": "192.0.2.1"},
    "metadata": {"name": "a", "annotations": {"kube-vip.io/loadbalancerIPs": "192.0.2.2"}}})");
  EXPECT_EQ(address_request_of(*both).addresses.at(0), "192.0.2.1");
  EXPECT_TRUE(ignored_annotations(*both, true).ends_with("loadBalancerIP takes precedence"));
}

TEST(address_request_test, reports_the_name_of_a_pool) {
  const auto pooled =
      api::object::parse(R"({"metadata": {"name": "a", "annotations": {"metallb.io/address-pool": "b"}}})");
  EXPECT_TRUE(ignored_annotations(*pooled, true).starts_with("the annotation metallb.io/address-pool is ignored"));
}

} // namespace troupe::policies::load_balancer

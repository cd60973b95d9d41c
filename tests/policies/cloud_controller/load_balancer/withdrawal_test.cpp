#include "policies/cloud_controller/load_balancer/withdrawal.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::load_balancer {
namespace {

api::object_ptr balanced_by(const std::string& manager) {
  const api::json::value fields = R"({"f:status": {"f:loadBalancer": {"f:ingress": {}}},
    "f:metadata": {"f:finalizers": {"v:\"service.kubernetes.io/load-balancer-cleanup\"": {}}}})";
  auto body = api::json::parse(R"({"metadata": {"namespace": "a", "name": "web",
    "finalizers": ["example.com/keep", "service.kubernetes.io/load-balancer-cleanup"]},
    "spec": {"type": "LoadBalancer"}, "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}})");
  api::json::array entries;
  entries.push_back(api::json::object{{"manager", manager}, {"fieldsV1", fields}});
  api::set_at(body.as_object(), {"metadata", "managedFields"}, entries);
  return api::object::make(body.as_object());
}

TEST(withdrawal, removes_our_addresses_and_then_our_finalizer) {
  const auto first = plan_withdrawal(*balanced_by("cloud-controller")).batches.at(0).at(0);
  EXPECT_EQ(first.subresource, "status");
  EXPECT_EQ(api::json::serialize(first.body.at("status")), R"({"loadBalancer":{}})");
  const auto second = plan_withdrawal(*api::object::make(first.body)).batches.at(0).at(0);
  EXPECT_EQ(api::json::serialize(second.body.at("metadata").at("finalizers")), R"(["example.com/keep"])");
  EXPECT_TRUE(plan_withdrawal(*api::object::make(second.body)).idle());
}

TEST(withdrawal, leaves_the_fields_of_another_controller) {
  EXPECT_TRUE(plan_withdrawal(*balanced_by("cloud-controller-manager")).idle());
}

} // namespace
} // namespace troupe::policies::load_balancer

#include "policies/apiserver/interface/unreadable.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pipeline {
namespace {

TEST(unreadable, informers_omit_an_object_only_if_its_absence_is_safe) {
  for (const auto* type : {"secrets", "rolebindings.rbac.authorization.k8s.io", "widgets.example.com"})
    EXPECT_TRUE(informers_may_omit_unreadable(api::parse_group_resource(type))) << type;
  for (const auto* type : {"pods", "persistentvolumeclaims", "networkpolicies.networking.k8s.io",
                           "customresourcedefinitions.apiextensions.k8s.io", "gateways.gateway.networking.k8s.io"})
    EXPECT_FALSE(informers_may_omit_unreadable(api::parse_group_resource(type))) << type;
}

} // namespace
} // namespace troupe::policies::pipeline

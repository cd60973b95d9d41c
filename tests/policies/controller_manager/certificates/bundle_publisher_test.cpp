#include "policies/api/trust_anchors.hpp"
#include "policies/controller_manager/certificates/root_certificate.hpp"
#include "tests/policies/api/sample_certificates.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

TEST(bundle_publisher, replaces_the_bundle_without_a_gap) {
  api::object_table all;
  all.put(api::object::parse(R"({"metadata":{"name":"unrelated"}})"));
  all.put(api::object::make(trust::serving_bundle(trust::first_ca)));
  EXPECT_TRUE(plan_serving_bundle(all, trust::first_ca).idle());
  EXPECT_TRUE(plan_serving_bundle(all, "").idle());
  const auto steps = plan_serving_bundle(all, trust::second_ca).batches;
  ASSERT_EQ(steps.size(), 2U);
  EXPECT_EQ(steps[0].at(0).body, trust::serving_bundle(trust::second_ca));
  EXPECT_EQ(steps[1].at(0).what, action::remove);
}

} // namespace
} // namespace troupe::policies::controllers

#include "documents.hpp"
#include "policies/apiserver/managed_fields/versions.hpp"

namespace troupe::policies::managed_fields {
namespace {

TEST(versions, are_those_of_the_same_objects) {
  auto& type = type_of("autoscaling", "v1", "horizontalpodautoscalers");
  EXPECT_EQ(in_version(type, "autoscaling/v1"), &type);
  EXPECT_EQ(in_version(type, "autoscaling/v2"), &type_of("autoscaling", "v2", "horizontalpodautoscalers"));
  EXPECT_EQ(in_version(type, "apps/v1"), nullptr);
  auto rules = rules_of(type, {});
  versioned old{object(R"({"kind":"HorizontalPodAutoscaler","apiVersion":"autoscaling/v1","metadata":{"name":"h"},)"
                       R"("spec":{"maxReplicas":3,"targetCPUUtilizationPercentage":50}})"),
                "autoscaling/v1"};
  auto converted = rules.convert(old, "autoscaling/v2");
  ASSERT_TRUE(converted);
  EXPECT_EQ(api::string_at(converted.value().at("spec").at("metrics").at(0), {"type"}), "Resource");
  EXPECT_FALSE(rules.convert(old, "autoscaling/v9"));
}

} // namespace
} // namespace troupe::policies::managed_fields

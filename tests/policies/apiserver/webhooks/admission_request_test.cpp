#include "policies/apiserver/webhooks/admission_review.hpp"
#include "tests/policies/apiserver/webhooks/hooks.hpp"

namespace troupe::policies::webhooks {

TEST(admission_request, a_changed_object_keeps_its_kind_and_loses_what_its_type_has_not) {
  const auto of = creation_of("", "v1", "configmaps");
  const auto before = yaml("{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}");
  auto& type = type_of_object(of, *of.type);
  EXPECT_EQ(read_back(before, before, type).value(), nullptr);
  const auto after = read_back(before, yaml("{kind: Secret, metadata: {name: a}, data: {k: v}, odd: 1}"), type).value();
  EXPECT_EQ(after->kind(), "ConfigMap");
  EXPECT_TRUE(after->body().contains("data") && !after->body().contains("odd"));
  EXPECT_FALSE(read_back(before, yaml("{data: 1}"), type));
}

} // namespace troupe::policies::webhooks

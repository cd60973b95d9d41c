#include "tests/policies/apiserver/admission_policy/bound.hpp"

namespace troupe::policies::admission_policy {

TEST(policy_evaluation, variables_see_earlier_ones_the_namespace_and_each_parameter) {
  const auto rules = bound(R"y(paramKind: {}, variables: [{name: most, expression: "int(params.data.most)"},
    {name: fits, expression: "size(object.spec.containers) <= variables.most"}],
    validations: [{expression: variables.fits,
      messageExpression: "namespaceObject.metadata.labels.tier + ' allows ' + params.data.most"}])y");
  const auto one = written("{data: {most: '1'}}"), none = written("{data: {most: '0'}}");
  EXPECT_FALSE(verdict_of(rules, std::vector{one}).refusal);
  EXPECT_THAT(verdict_of(rules, std::vector{one, none}).refusal.value().message, testing::EndsWith("test allows 0"));
}

} // namespace troupe::policies::admission_policy

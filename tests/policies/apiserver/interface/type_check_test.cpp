#include "policies/apiserver/interface/type_check.hpp"
#include "tests/policies/apiserver/admission_policy/bound.hpp"

namespace troupe::policies::admission_policy {

TEST(policy_type_check, names_expressions_that_do_not_fit_the_types_of_the_rules) {
  const auto checked = check_types(named("p", R"(
    matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], resources: [deployments]}]},
    validations: [{expression: "object.spec.replicas > 1"}, {expression: "object.spec.replica > 1"}])")
                                       ->spec(),
                                   schema::registry::builtin());
  auto& warnings = checked.at("expressionWarnings").as_array();
  ASSERT_EQ(warnings.size(), 1U);
  EXPECT_EQ(warnings[0].at("fieldRef"), "spec.validations[1].expression");
  EXPECT_TRUE(api::string_at(warnings[0], {"warning"})
                  .starts_with("apps/v1, Kind=Deployment: ERROR: <input>:1:12: undefined field 'replica'"));
}

} // namespace troupe::policies::admission_policy

#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(admission_policy_kind, each_fault_of_a_policy_is_named_at_its_place) {
  run_rules(
      "admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy",
      R"({"metadata":{"name":"p"},"spec":{"validations":[{"expression":"true"}],"matchConstraints":{"resourceRules":[
{"operations":["CREATE"],"apiGroups":[""],"apiVersions":["v1"],"resources":["pods"]}]}}})",
      {{"a good one", {}, {}},
       {"no rules", {{"spec.matchConstraints", "-"}}, {"spec.matchConstraints: Required value"}},
       {"parameters without a kind",
        {{"spec.validations[0].expression", R"("params.a")"}},
        {"spec.validations[0].expression: Invalid value: \"params.a\": compilation failed..."}},
       {"a reserved name",
        {{"spec.variables", R"([{"name":"in","expression":"1"}])"}},
        {"spec.variables[0].name: Invalid value: \"in\": must be a valid CEL identifier"}},
       {"a variable that needs itself",
        {{"spec.variables", R"([{"name":"a","expression":"variables.a"}])"}},
        {"spec.variables[0].expression: Invalid value..."}}});
}

TEST(admission_policy_kind, each_fault_of_a_binding_is_named_at_its_place) {
  run_rules("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicyBinding",
            R"({"metadata":{"name":"b"},"spec":{"policyName":"p","validationActions":["Deny"]}})",
            {{"a good one", {}, {}},
             {"no action", {{"spec.validationActions", "-"}}, {"spec.validationActions: Required value..."}},
             {"no parameter",
              {{"spec.paramRef", R"({"parameterNotFoundAction":"Deny"})"}},
              {"spec.paramRef: Required value: one of name or selector must be specified"}}});
}

} // namespace troupe::policies::validation

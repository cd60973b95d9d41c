#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(admission_rules, hold_for_mutating_policies_as_for_webhooks) {
  run_rules(
      "admissionregistration.k8s.io/v1", "MutatingAdmissionPolicy",
      R"({"metadata":{"name":"p"},"spec":{"reinvocationPolicy":"Never","mutations":[{"patchType":"JSONPatch","jsonPatch":{"expression":"[]"}}],
"matchConstraints":{"resourceRules":[{"operations":["CREATE"],"apiGroups":[""],"apiVersions":["v1"],"resources":["pods"]}]}}})",
      {{"a good one", {}, {}},
       {"no groups",
        {{"spec.matchConstraints.resourceRules[0].apiGroups", "-"}},
        {"spec.matchConstraints.resourceRules[0].apiGroups: Required value"}},
       {"nothing to change in a deletion",
        {{"spec.matchConstraints.resourceRules[0].operations", R"(["DELETE"])"}},
        {"spec.matchConstraints.resourceRules.operations: Unsupported value..."}},
       {"no patch",
        {{"spec.mutations[0].jsonPatch.expression", R"("1")"}},
        {"spec.mutations[0].jsonPatch.expression: Invalid value: \"1\": must evaluate to list(JSONPatch)..."}}});
}

} // namespace troupe::policies::validation

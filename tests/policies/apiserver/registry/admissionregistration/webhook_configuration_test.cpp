#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(webhook_configuration, each_fault_is_named_at_its_place) {
  run_rules(
      "admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration",
      R"({"metadata":{"name":"c"},"webhooks":[{"name":"a.b.c",
"sideEffects":"None","timeoutSeconds":10,"admissionReviewVersions":["v1"],"clientConfig":{"url":"https://a/b"},
"rules":[{"operations":["CREATE"],"apiGroups":[""],"apiVersions":["v1"],"resources":["pods"]}]}]})",
      {{"a good one", {}, {}},
       {"a short name",
        {{"webhooks[0].name", R"("a.b")"}},
        {"webhooks[0].name: Invalid value: \"a.b\": should be a domain..."}},
       {"side effects", {{"webhooks[0].sideEffects", "-"}}, {"webhooks[0].sideEffects: Required value..."}},
       {"too patient", {{"webhooks[0].timeoutSeconds", "31"}}, {"webhooks[0].timeoutSeconds: Invalid value: 31..."}},
       {"all and more",
        {{"webhooks[0].rules[0].operations", R"(["*","CREATE"])"}},
        {"webhooks[0].rules[0].operations: Invalid value..."}},
       {"no expression",
        {{"webhooks[0].matchConditions", R"([{"name":"n","expression":"1 +"}])"}},
        {"webhooks[0].matchConditions[0].expression: Invalid value: \"1 +\": compilation failed..."}}});
}

} // namespace troupe::policies::validation

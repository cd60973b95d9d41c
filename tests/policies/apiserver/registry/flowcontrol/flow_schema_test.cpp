#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

constexpr std::string_view flow_api = "flowcontrol.apiserver.k8s.io/v1";

TEST(flow_control, schemas) {
  constexpr std::string_view schema = R"({"metadata":{"name":"s"},"spec":{"matchingPrecedence":1000,
"priorityLevelConfiguration":{"name":"l"},"distinguisherMethod":{"type":"ByUser"},"rules":[{
"subjects":[{"kind":"User","user":{"name":"u"}}],"nonResourceRules":[{"verbs":["*"],"nonResourceURLs":["/healthz/*"]}]}]}})";
  run_rules(
      flow_api, "FlowSchema", schema,
      {{"a good one", {}, {}},
       {"no level",
        {{"spec.priorityLevelConfiguration.name", "-"}},
        {"spec.priorityLevelConfiguration.name: Required value: must reference a priority level"}},
       {"the highest precedence",
        {{"spec.matchingPrecedence", "1"}},
        {"spec.matchingPrecedence: Invalid value: 1: only the schema named 'exempt' may have matchingPrecedence 1"}},
       {"a subject of another kind",
        {{"spec.rules[0].subjects[0].kind", R"("Group")"}},
        {"spec.rules[0].subjects[0].group: Required value: group is required when subject kind is 'Group'",
         "spec.rules[0].subjects[0].user: Forbidden: user is forbidden when subject kind is not 'User'"}},
       {"a star in the middle",
        {{"spec.rules[0].nonResourceRules[0].nonResourceURLs[0]", R"("/a*b")"}},
        {"spec.rules[0].nonResourceRules[0].nonResourceURLs[0]: Invalid value: \"/a*b\": wildcard can only do "
         "suffix matching"}},
       {"an unknown verb",
        {{"spec.rules[0].nonResourceRules[0].verbs", R"(["ask"])"}},
        {"spec.rules[0].nonResourceRules[0].verbs: Unsupported value: [\"ask\"]: supported values: \"create\", ..."}},
       {"resources without a namespace",
        {{"spec.rules[0].resourceRules[0]", R"({"verbs":["get"],"apiGroups":["*"],"resources":["*"]})"}},
        {"spec.rules[0].resourceRules[0].namespaces: Required value: resource rules that are not cluster scoped must "
         "supply at least one namespace"}}});
}

} // namespace troupe::policies::validation

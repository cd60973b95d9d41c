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

TEST(flow_control, levels) {
  constexpr std::string_view level = R"({"metadata":{"name":"l"},"spec":{"type":"Limited","limited":{
"nominalConcurrencyShares":30,"limitResponse":{"type":"Queue","queuing":{"queues":64,"handSize":8,"queueLengthLimit":50}}}}})";
  constexpr std::string_view queuing = "spec.limited.limitResponse.queuing";
  auto at = [&](std::string_view member) { return std::string(queuing) + std::string(member); };
  run_rules(
      flow_api, "PriorityLevelConfiguration", level,
      {{"a good one", {}, {}},
       {"without queues", {{queuing, "-"}}, {at(": Required value: must not be empty if limited...")}},
       {"a hand that is too large",
        {{"spec.limited.limitResponse.queuing.handSize", "11"}},
        {at(".handSize: Invalid value: 11: required entropy bits of deckSize 64 and handSize 11 should not be greater "
            "than 60")}},
       {"limits for a level without",
        {{"spec.type", R"("Exempt")"}},
        {"spec.type: Invalid value: \"Exempt\": must be 'Exempt' if and only if `name` is 'exempt'",
         "spec.limited: Forbidden: must be nil if the type is not Limited"}}});
  run_update_rules(
      flow_api, "PriorityLevelConfiguration", level,
      {{"a condition without a type", {{"status.conditions[0]", "{}"}}, {"status.conditions[0].type: Required value"}}},
      write::status);
}

} // namespace troupe::policies::validation

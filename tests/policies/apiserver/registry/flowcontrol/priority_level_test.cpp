#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(flow_control, levels) {
  constexpr std::string_view level = R"({"metadata":{"name":"l"},"spec":{"type":"Limited","limited":{
"nominalConcurrencyShares":30,"limitResponse":{"type":"Queue","queuing":{"queues":64,"handSize":8,"queueLengthLimit":50}}}}})";
  constexpr std::string_view queuing = "spec.limited.limitResponse.queuing";
  auto at = [&](std::string_view member) { return std::string(queuing) + std::string(member); };
  run_rules(
      "flowcontrol.apiserver.k8s.io/v1", "PriorityLevelConfiguration", level,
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
      "flowcontrol.apiserver.k8s.io/v1", "PriorityLevelConfiguration", level,
      {{"a condition without a type", {{"status.conditions[0]", "{}"}}, {"status.conditions[0].type: Required value"}}},
      write::status);
}

} // namespace troupe::policies::validation

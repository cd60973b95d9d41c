#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

constexpr std::string_view device_api = "resource.k8s.io/v1";

TEST(device_claim, what_it_asks_for) {
  constexpr std::string_view claim = R"({"metadata":{"name":"c","namespace":"n"},"spec":{"devices":{"requests":[
{"name":"gpu","exactly":{"deviceClassName":"gpus","allocationMode":"ExactCount","count":1}}]}}})";
  run_rules(
      device_api, "ResourceClaim", claim,
      {{"a good one", {}, {}},
       {"without a class",
        {{"spec.devices.requests[0].exactly.deviceClassName", "-"}},
        {"spec.devices.requests[0].exactly.deviceClassName: Required value"}},
       {"nothing asked for",
        {{"spec.devices.requests[0].exactly", "-"}},
        {"spec.devices.requests[0]: Required value: exactly one of `exactly` or `firstAvailable` is required"}},
       {"no device",
        {{"spec.devices.requests[0].exactly.count", "-1"}},
        {"spec.devices.requests[0].exactly.count: Invalid value: -1: must be greater than zero"}},
       {"a toleration without meaning",
        {{"spec.devices.requests[0].exactly.tolerations[0]", R"({"operator":"Exists","value":"x"})"}},
        {"spec.devices.requests[0].exactly.tolerations[0].value: Invalid value: \"x\": must be empty for operator "
         "`Exists`"}},
       {"twice the same name",
        {{"spec.devices.requests[1]", R"({"name":"gpu","firstAvailable":[{"name":"a","deviceClassName":"x",
"allocationMode":"All"}]})"}},
        {"spec.devices.requests[1]: Duplicate value: \"gpu\""}},
       {"a constraint for an unknown request",
        {{"spec.devices.constraints[0]", R"({"requests":["nic"],"matchAttribute":"example.com/numa"})"}},
        {"spec.devices.constraints[0].requests[0]: Invalid value: \"nic\": must be the name of a request in the claim "
         "or "
         "the name of a request and a subrequest separated by '/'"}},
       {"configuration without a driver",
        {{"spec.devices.config[0]", R"({"opaque":{"parameters":[]}})"}},
        {"spec.devices.config[0].opaque.driver: Required value",
         "spec.devices.config[0].opaque.parameters: Invalid value: \"<value omitted>\": must be a valid JSON "
         "object"}}});
  run_update_rules(device_api, "ResourceClaim", claim,
                   {{"a label", {{"metadata.labels.a", R"("b")"}}, {}},
                    {"other devices", {{"spec.devices.requests[0].name", R"("x")"}}, {"spec: Invalid value: ..."}}});
}

} // namespace troupe::policies::validation

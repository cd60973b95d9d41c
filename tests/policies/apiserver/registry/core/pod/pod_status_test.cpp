#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(pod_status, what_a_kubelet_may_say) {
  auto old = api::json::parse(valid_pod).as_object();
  api::set_at(old, {"spec", "restartPolicy"}, "OnFailure");
  api::set_at(old, {"status"}, api::json::parse(R"({"qosClass":"BestEffort","containerStatuses":[{"name":"c",
"state":{"terminated":{"exitCode":0}}}]})"));
  run_update_rules(
      "v1", "Pod", api::json::serialize(old),
      {{"a phase", {{"status.phase", R"("Running")"}}, {}},
       {"another node", {{"spec.nodeName", R"("n")"}}, {"status.nodeName: Forbidden: may not be changed directly"}},
       {"another quality",
        {{"status.qosClass", R"("Burstable")"}},
        {"status.qosClass: Invalid value: \"Burstable\": field is immutable"}},
       {"a success runs again",
        {{"status.containerStatuses[0].state", R"({"running":{}})"}},
        {"status.containerStatuses[0].state: Forbidden: may not be transitioned to non-terminated state"}},
       {"addresses", {{"status.podIPs", R"([{"ip":"10.0.0.1"},{"ip":"::1"}])"}}, {}},
       {"two of a family",
        {{"status.podIPs", R"([{"ip":"10.0.0.1"},{"ip":"10.0.0.2"}])"}},
        {"status.podIPs: Invalid value: ..."}},
       {"no address",
        {{"status.podIPs", R"([{"ip":"x"}])"}},
        {"status.podIPs[0]: Invalid value: \"x\": must be a valid IP address, ..."}},
       {"the container's name as an address",
        {{"status.podIPs", R"([{"ip":"c"}])"}},
        {"status.podIPs[0]: Invalid value: ..."}},
       {"an invalid condition type",
        {{"status.conditions", R"([{"type":"a b"}])"}},
        {"status.conditions[0].Type: Invalid value: ..."}},
       {"an undeclared claim",
        {{"status.resourceClaimStatuses", R"([{"name":"a"}])"}},
        {"status.resourceClaimStatuses[0].name: Invalid value: ..."}},
       {"a bad nomination",
        {{"status.nominatedNodeName", R"("A")"}},
        {"status.nominatedNodeName: Invalid value: \"A\": a lowercase..."}}},
      write::status);
}

TEST(pod_status, a_failure_may_run_again) {
  auto old = api::json::parse(valid_pod).as_object();
  api::set_at(old, {"spec", "restartPolicy"}, "OnFailure");
  api::set_at(old, {"status"},
              api::json::parse(R"({"containerStatuses":[{"name":"c","state":{"terminated":{"exitCode":1}}}]})"));
  run_update_rules("v1", "Pod", api::json::serialize(old),
                   {{"it does", {{"status.containerStatuses[0].state", R"({"running":{}})"}}, {}}}, write::status);
}

TEST(pod_status, changed_device_health_is_validated) {
  const std::string path = "status.containerStatuses[0].allocatedResourcesStatus[0].resources";
  const change valid{path, R"([{"resourceID":"a","health":"Unknown","message":"m"}])"};
  const change invalid{path, R"([{"resourceID":"a","health":"x"},{"resourceID":"a","health":"Healthy"}])"};
  const std::string long_message = R"([{"health":"Healthy","message":")" + std::string(1025, 'm') + R"("}])";
  run_update_rules(
      "v1", "Pod", valid_pod,
      {{"valid", {valid}, {}},
       {"invalid", {invalid}, {path + "[0].health: Unsupported...", path + "[1].resourceID: Duplicate..."}},
       {"a long message", {change{path, long_message}}, {path + "[0].message: Too long..."}}},
      write::status);
  auto stored = api::parse_or_empty(valid_pod);
  apply_change(stored, invalid);
  run_update_rules("v1", "Pod", api::json::serialize(stored), {{"stored", {}, {}}}, write::status);
}

TEST(pod_status, a_changed_container_user_is_validated) {
  const std::string path = "status.containerStatuses[0].user.linux";
  const change valid{path, R"({"uid":0,"gid":2147483647,"supplementalGroups":[1]})"};
  const change invalid{path, R"({"uid":-1,"gid":2147483648,"supplementalGroups":[1,-1]})"};
  run_update_rules("v1", "Pod", valid_pod,
      {{"valid", {valid}, {}},
       {"invalid", {invalid},
        {path + ".uid: Invalid...", path + ".gid: Invalid...", path + ".supplementalGroups[1]: Invalid..."}}},
      write::status);
  auto stored = api::parse_or_empty(valid_pod);
  apply_change(stored, invalid);
  api::set_at(stored, {"spec", "os", "name"}, "windows");
  run_update_rules("v1", "Pod", api::json::serialize(stored),
                   {{"stored", {}, {}}, {"Windows", {valid}, {path + ": Forbidden..."}}}, write::status);
}

} // namespace troupe::policies::validation

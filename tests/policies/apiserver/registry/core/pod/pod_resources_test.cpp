#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(pod_resources, hold_those_of_the_containers) {
  constexpr std::string_view one = R"({"requests":{"cpu":"2"},"limits":{"cpu":"3"}})";
  run_rules(
      "v1", "Pod", valid_pod,
      {{"room enough",
        {{"spec.containers[0].resources", one}, {"spec.resources", R"({"requests":{"cpu":"2"},"limits":{"cpu":"4"}})"}},
        {}},
       {"too little",
        {{"spec.containers[0].resources", one}, {"spec.resources", R"({"requests":{"cpu":"1"},"limits":{"cpu":"2"}})"}},
        {"spec.resources.requests[cpu]: Invalid value: \"1\": must be greater than or equal to aggregate container "
         "requests of 2",
         "spec.resources.containers[0][cpu].limits: Invalid value: \"3\": must be less than or equal to pod limits of "
         "2"}},
       {"more than its own limit",
        {{"spec.resources", R"({"requests":{"memory":"2Gi"},"limits":{"memory":"1Gi"}})"}},
        {"spec.resources.requests: Invalid value: \"2Gi\": must be less than or equal to memory limit of 1Gi"}},
       {"a resource that pods share",
        {{"spec.resources", R"({"limits":{"ephemeral-storage":"1Gi"}})"}},
        {"spec.resources.limits[ephemeral-storage]: Unsupported value: \"ephemeral-storage\": supported values: "
         "\"cpu\", \"hugepages-\", \"memory\""}},
       {"devices",
        {{"spec.resources", R"({"claims":[{"name":"a"}],"limits":{"cpu":"1"}})"}},
        {"spec.resources.claims: Forbidden: claims may not be set for Resources at pod-level"}}});
}

} // namespace troupe::policies::validation

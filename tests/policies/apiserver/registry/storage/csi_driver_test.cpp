#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(csi, drivers) {
  constexpr std::string_view driver = R"({"metadata":{"name":"d"},"spec":{"attachRequired":true,"podInfoOnMount":false,
"storageCapacity":false,"seLinuxMount":false,"volumeLifecycleModes":["Persistent"]}})";
  run_rules(
      "storage.k8s.io/v1", "CSIDriver", driver,
      {{"a good one", {}, {}},
       {"a mode",
        {{"spec.volumeLifecycleModes", R"(["x"])"}},
        {R"(spec.volumeLifecycleModes: Unsupported value: "x": supported values: "Persistent", "Ephemeral")"}},
       {"a policy", {{"spec.fsGroupPolicy", R"("x")"}}, {"spec.fsGroupPolicy: Unsupported value: ..."}},
       {"tokens",
        {{"spec.tokenRequests", R"([{"audience":"a","expirationSeconds":2},{"audience":"a"}])"}},
        {"spec.tokenRequests[0].expirationSeconds: Invalid value: 2: may not specify a duration less than 10 minutes",
         "spec.tokenRequests[1].audience: Duplicate value: \"a\""}},
       {"a period",
        {{"spec.nodeAllocatableUpdatePeriodSeconds", "9"}},
        {"spec.nodeAllocatableUpdatePeriodSeconds: Invalid value: 9: must be greater than or equal to 10 seconds"}}});
  run_update_rules("storage.k8s.io/v1", "CSIDriver", driver,
                   {{"attachment stays",
                     {{"spec.attachRequired", "false"}},
                     {"spec.attachedRequired: Invalid value: false: field is immutable"}}});
}

} // namespace troupe::policies::validation

#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(device_claim, classes_and_templates) {
  run_rules("resource.k8s.io/v1", "DeviceClass",
            R"({"metadata":{"name":"gpus"},"spec":{"selectors":[{"cel":{"expression":"true"}}]}})",
            {{"a good one", {}, {}},
             {"an empty selector", {{"spec.selectors[0]", "{}"}}, {"spec.selectors[0].cel: Required value"}},
             {"a resource without a domain",
              {{"spec.extendedResourceName", R"("cpu")"}},
              {"spec.extendedResourceName: Invalid value: \"cpu\": must be a valid extended resource name"}}});
  run_rules(
      "resource.k8s.io/v1", "ResourceClaimTemplate",
      R"({"metadata":{"name":"t","namespace":"n"},"spec":{"spec":{"devices":{
"requests":[{"name":"a","exactly":{"deviceClassName":"b","allocationMode":"All"}}]}}}})",
      {{"a good one", {}, {}},
       {"a count of all",
        {{"spec.spec.devices.requests[0].exactly.count", "2"}},
        {"spec.spec.devices.requests[0].exactly.count: Invalid value: 2: must not be specified when allocationMode "
         "is 'All'"}}});
}

} // namespace troupe::policies::validation

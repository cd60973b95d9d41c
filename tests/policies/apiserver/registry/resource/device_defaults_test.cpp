#include "tests/policies/apiserver/defaulting/defaults_table.hpp"

namespace troupe::policies::defaulting {

TEST(device_defaults, one_device) {
  run_defaults("resource.k8s.io/v1", "ResourceClaim",
               {{"exactly one", R"({"spec":{"devices":{"requests":[{"exactly":{"tolerations":[{}]}},
{"firstAvailable":[{"allocationMode":"All"}]}]}}})",
                 R"({"spec":{"devices":{"requests":[{"exactly":{"allocationMode":"ExactCount","count":1,
"tolerations":[{"operator":"Equal"}]}},{"firstAvailable":[{"allocationMode":"All","count":null}]}]}}})"}});
  run_defaults("resource.k8s.io/v1", "ResourceClaimTemplate",
               {{"in templates as well", R"({"spec":{"spec":{"devices":{"requests":[{"exactly":{}}]}}}})",
                 R"({"spec":{"spec":{"devices":{"requests":[{"exactly":{"count":1}}]}}}})"}});
  run_defaults(
      "resource.k8s.io/v1", "ResourceSlice",
      {{"what a device brings",
        R"({"spec":{"devices":[{"nodeAllocatableResourceMappings":{"cpu":{"capacityKey":"c"}}}]}})",
        R"({"spec":{"devices":[{"nodeAllocatableResourceMappings":{"cpu":{"allocationMultiplier":"1"}}}]}})"}});
}

} // namespace troupe::policies::defaulting

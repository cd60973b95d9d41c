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

TEST(csi, nodes) {
  constexpr std::string_view node = R"({"metadata":{"name":"n"},"spec":{"drivers":[{"name":"d","nodeID":"i"}]}})";
  run_rules("storage.k8s.io/v1", "CSINode", node,
            {{"a good one", {}, {}},
             {"no id", {{"spec.drivers[0].nodeID", "-"}}, {"spec.drivers[0].nodeID: Required value"}},
             {"twice",
              {{"spec.drivers[1]", R"({"name":"d","nodeID":"i"})"}},
              {"spec.drivers[1].name: Duplicate value: \"d\""}}});
  run_update_rules("storage.k8s.io/v1", "CSINode", node,
                   {{"limits", {{"spec.drivers[0].allocatable", R"({"count":5})"}}, {}},
                    {"another id", {{"spec.drivers[0].nodeID", R"("j")"}}, {"spec.drivers: Invalid value: ..."}}});
}

TEST(csi, capacities) {
  constexpr std::string_view capacity =
      R"({"metadata":{"name":"c","namespace":"default"},"storageClassName":"s","capacity":"1Gi"})";
  run_rules("storage.k8s.io/v1", "CSIStorageCapacity", capacity,
            {{"a good one", {}, {}},
             {"a class", {{"storageClassName", R"("S")"}}, {"storageClassName: Invalid value: \"S\": ..."}},
             {"less than nothing",
              {{"capacity", R"("-1")"}},
              {"capacity: Invalid value: \"-1\": must be greater than or equal to 0"}}});
  run_update_rules("storage.k8s.io/v1", "CSIStorageCapacity", capacity,
                   {{"another class",
                     {{"storageClassName", R"("t")"}},
                     {"storageClassName: Invalid value: \"t\": field is immutable"}}});
}

TEST(csi, attachments) {
  constexpr std::string_view attachment = R"({"metadata":{"name":"a"},"spec":{"attacher":"d","nodeName":"n",
"source":{"persistentVolumeName":"v"}}})";
  constexpr std::string_view one = "must specify exactly one of inlineVolumeSpec and persistentVolumeName";
  run_rules("storage.k8s.io/v1", "VolumeAttachment", attachment,
            {{"a good one", {}, {}},
             {"no source", {{"spec.source", "{}"}}, {"spec.source: Required value: " + std::string(one)}},
             {"two", {{"spec.source.inlineVolumeSpec", "{}"}}, {"spec.source: Forbidden: " + std::string(one)}},
             {"a node", {{"spec.nodeName", R"("N")"}}, {"spec.nodeName: Invalid value: \"N\": ..."}}});
  run_update_rules("storage.k8s.io/v1", "VolumeAttachment", attachment,
                   {{"a code",
                     {{"status.attachError", R"({"errorCode":-1})"}},
                     {"status.attachError.errorCode: Invalid value: -1: must be between 0 and 2147483647, inclusive"}}},
                   write::status);
}

} // namespace troupe::policies::validation

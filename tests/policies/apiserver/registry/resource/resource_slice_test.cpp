#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(device_slice, says_where_its_devices_are) {
  constexpr std::string_view slice = R"({"metadata":{"name":"s"},"spec":{"driver":"d.io","nodeName":"n",
"pool":{"name":"p","generation":1,"resourceSliceCount":1},"devices":[{"name":"x"}]}})";
  constexpr std::string_view choice =
      "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required";
  run_rules("resource.k8s.io/v1", "ResourceSlice", slice,
            {{"a good one", {}, {}},
             {"nowhere", {{"spec.nodeName", "-"}}, {"spec: Required value: " + std::string(choice)}},
             {"here and everywhere",
              {{"spec.allNodes", "true"}},
              {"spec: Invalid value: \"{`nodeName`, `allNodes`}\": " + std::string(choice) +
               ", but multiple fields are set"}},
             {"a pool without slices",
              {{"spec.pool.resourceSliceCount", "0"}},
              {"spec.pool.resourceSliceCount: Invalid value: 0: must be greater than zero"}},
             {"two devices of one name",
              {{"spec.devices[1]", R"({"name":"x"})"}},
              {"spec.devices[1]: Duplicate value: \"x\""}}});
  run_update_rules(
      "resource.k8s.io/v1", "ResourceSlice", slice,
      {{"more devices", {{"spec.devices[1]", R"({"name":"y"})"}}, {}},
       {"another node", {{"spec.nodeName", R"("m")"}}, {"spec.nodeName: Invalid value: \"m\": field is immutable"}}});
}

TEST(device_slice, facts_of_devices) {
  constexpr std::string_view slice = R"({"metadata":{"name":"s"},"spec":{"driver":"d.io","allNodes":true,
"pool":{"name":"p","generation":1,"resourceSliceCount":1},"devices":[{"name":"x","attributes":{}}]}})";
  auto version = [](std::string_view text) {
    return std::string("spec.devices[0].attributes[v].version: Invalid value: \"") + std::string(text) +
           "\": must be a string compatible with semver.org spec 2.0.0";
  };
  run_rules("resource.k8s.io/v1", "ResourceSlice", slice,
            {{"versions", {{"spec.devices[0].attributes.v", R"({"version":"1.2.3-rc.1+b.007"})"}}, {}},
             {"not a troupe version", {{"spec.devices[0].attributes.v", R"({"version":"1.2"})"}}, {version("1.2")}},
             {"leading zeros", {{"spec.devices[0].attributes.v", R"({"version":"1.2.3-01"})"}}, {version("1.2.3-01")}},
             {"two values",
              {{"spec.devices[0].attributes.v", R"({"int":1,"bool":true})"}},
              {"spec.devices[0].attributes[v]: Invalid value: {\"int\":1,\"bool\":true}: exactly one value must be "
               "specified"}},
             {"a taint without an effect",
              {{"spec.devices[0].taints[0]", R"({"key":"k"})"}},
              {"spec.devices[0].taints[0].effect: Required value"}},
             {"a place of its own",
              {{"spec.devices[0].nodeName", R"("n")"}},
              {"spec.devices[0]: Invalid value: null: `nodeName`, `nodeSelector` and `allNodes` can only be set..."}},
             {"counters of nothing",
              {{"spec.devices[0].consumesCounters[0]", R"({"counterSet":"c"})"}},
              {"spec.devices[0].consumesCounters[0].counters: Required value"}}});
}

} // namespace troupe::policies::validation

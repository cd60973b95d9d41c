#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(object_class, of_volume_attributes) {
  constexpr std::string_view type = R"({"metadata":{"name":"a"},"driverName":"CSI.acme.io","parameters":{"iops":"1"}})";
  run_rules("storage.k8s.io/v1", "VolumeAttributesClass", type,
            {{"a good one", {}, {}},
             {"no driver", {{"driverName", "-"}}, {"driverName: Required value"}},
             {"nothing to change",
              {{"parameters", "-"}},
              {"parameters: Required value: must contain at least one key/value pair"}}});
  run_update_rules("storage.k8s.io/v1", "VolumeAttributesClass", type,
                   {{"other attributes",
                     {{"parameters.iops", R"("2")"}},
                     {"parameters: Forbidden: updates to parameters are forbidden."}}});
}

} // namespace troupe::policies::validation

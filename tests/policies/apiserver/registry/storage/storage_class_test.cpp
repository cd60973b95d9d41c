#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(object_class, of_storage) {
  constexpr std::string_view type = R"({"metadata":{"name":"s"},"provisioner":"acme.io/x","reclaimPolicy":"Delete",
"volumeBindingMode":"Immediate"})";
  run_rules("storage.k8s.io/v1", "StorageClass", type,
            {{"a good one", {}, {}},
             {"no provisioner", {{"provisioner", "-"}}, {"provisioner: Required value"}},
             {"an unknown policy",
              {{"reclaimPolicy", R"("x")"}},
              {"reclaimPolicy: Unsupported value: \"x\": supported values: \"Delete\", \"Retain\""}},
             {"no mode", {{"volumeBindingMode", "-"}}, {"volumeBindingMode: Required value"}}});
  run_update_rules("storage.k8s.io/v1", "StorageClass", type,
                   {{"expansion", {{"allowVolumeExpansion", "true"}}, {}},
                    {"another provisioner",
                     {{"provisioner", R"("acme.io/y")"}},
                     {"provisioner: Invalid value: \"acme.io/y\": field is immutable"}}});
}

} // namespace troupe::policies::validation

#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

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

} // namespace troupe::policies::validation

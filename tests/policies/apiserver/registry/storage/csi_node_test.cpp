#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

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

} // namespace troupe::policies::validation

#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(object_class, of_priority) {
  constexpr std::string_view type = R"({"metadata":{"name":"p"},"value":1000000000,"preemptionPolicy":"Never"})";
  run_rules("scheduling.k8s.io/v1", "PriorityClass", type,
            {{"the highest", {}, {}},
             {"higher",
              {{"value", "1000000001"}},
              {"value: Forbidden: maximum allowed value of a user defined priority is 1000000000"}},
             {"a class of the system", {{"metadata.name", R"("system-node-critical")"}, {"value", "2000001000"}}, {}},
             {"a name of the system",
              {{"metadata.name", R"("system-x")"}},
              {"metadata.name: Forbidden: priority class names with 'system-' prefix are reserved for system use only. "
               "error: ..."}}});
  run_update_rules("scheduling.k8s.io/v1", "PriorityClass", type,
                   {{"the value stays", {{"value", "5"}}, {"value: Forbidden: may not be changed in an update."}}});
}

} // namespace troupe::policies::validation

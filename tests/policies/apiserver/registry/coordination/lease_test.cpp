#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(namespace_rules, leases) {
  run_rules("coordination.k8s.io/v1", "Lease",
            R"({"metadata":{"name":"l","namespace":"n"},"spec":{"leaseDurationSeconds":40}})",
            {{"a good one", {}, {}},
             {"no duration", {{"spec.leaseDurationSeconds", "-"}}, {}},
             {"no time",
              {{"spec.leaseDurationSeconds", "0"}},
              {"spec.leaseDurationSeconds: Invalid value: 0: must be greater than 0"}},
             {"negative transitions",
              {{"spec.leaseTransitions", "-1"}},
              {"spec.leaseTransitions: Invalid value: -1: must be greater than or equal to 0"}}});
}

} // namespace troupe::policies::validation

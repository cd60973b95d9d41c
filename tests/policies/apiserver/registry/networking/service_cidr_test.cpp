#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(service_cidr, one_range_of_each_family) {
  constexpr std::string_view range = R"({"metadata":{"name":"r"},"spec":{"cidrs":["10.0.0.0/16"]}})";
  run_rules(
      "networking.k8s.io/v1", "ServiceCIDR", range,
      {{"a good one", {}, {}},
       {"both families", {{"spec.cidrs[1]", R"("fd00::/112")"}}, {}},
       {"none", {{"spec.cidrs", "[]"}}, {"spec.cidrs: Required value: at least one CIDR required"}},
       {"twice the same family",
        {{"spec.cidrs[1]", R"("10.1.0.0/16")"}},
        {"spec.cidrs: Invalid value: [\"10.0.0.0/16\",\"10.1.0.0/16\"]: may specify no more than one IP for each IP "
         "family, i.e 192.168.0.0/24 and 2001:db8::/64"}},
       {"host bits", {{"spec.cidrs[0]", R"("10.0.0.1/16")"}}, {"spec.cidrs[0]: Invalid value: \"10.0.0.1/16\": ..."}}});
  run_update_rules("networking.k8s.io/v1", "ServiceCIDR", range,
                   {{"the second family comes later", {{"spec.cidrs[1]", R"("fd00::/112")"}}, {}},
                    {"another range",
                     {{"spec.cidrs[0]", R"("10.1.0.0/16")"}},
                     {"spec.cidrs[0]: Invalid value: \"10.1.0.0/16\": field is immutable"}}});
}

} // namespace troupe::policies::validation

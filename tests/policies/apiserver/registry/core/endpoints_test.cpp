#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(endpoints, of_the_core_group) {
  run_rules("v1", "Endpoints", R"({"metadata":{"name":"e","namespace":"n"},"subsets":[{"addresses":[{"ip":"10.0.0.1"}],
"ports":[{"port":80,"protocol":"TCP"}]}]})",
            {{"a good one", {}, {}},
             {"none at all", {{"subsets", "[]"}}, {}},
             {"no addresses",
              {{"subsets[0].addresses", "[]"}},
              {"subsets[0]: Required value: must specify `addresses` or `notReadyAddresses`"}},
             {"a loopback address",
              {{"subsets[0].addresses[0].ip", R"("127.0.0.1")"}},
              {"subsets[0].addresses[0].ip: Invalid value: \"127.0.0.1\": may not be in the loopback range "
               "(127.0.0.0/8, ::1/128)"}},
             {"a bad port",
              {{"subsets[0].ports[0].port", "0"}},
              {"subsets[0].ports[0].port: Invalid value: 0: must be between 1 and 65535, inclusive"}},
             {"two ports without a name",
              {{"subsets[0].ports[1]", R"({"port":81,"protocol":"TCP"})"}},
              {"subsets[0].ports[0].name: Required value", "subsets[0].ports[1].name: Required value"}}});
}

} // namespace troupe::policies::validation

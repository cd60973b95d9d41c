#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(ip_address, addresses_have_one_name) {
  constexpr std::string_view address = R"({"metadata":{"name":"10.0.0.1"},"spec":{"parentRef":{"resource":"services",
"namespace":"n","name":"s"}}})";
  run_rules(
      "networking.k8s.io/v1", "IPAddress", address,
      {{"a good one", {}, {}},
       {"of nobody", {{"spec.parentRef", "-"}}, {"spec.parentRef: Required value"}},
       {"another spelling",
        {{"metadata.name", R"("FE80::0:1")"}},
        {"metadata.name: Invalid value: \"FE80::0:1\": must be in canonical form (\"fe80::1\")"}},
       {"no address", {{"metadata.name", R"("x")"}}, {"metadata.name: Invalid value: \"x\": must be a valid IP..."}}});
  run_update_rules("networking.k8s.io/v1", "IPAddress", address,
                   {{"of somebody else", {{"spec.parentRef.name", R"("t")"}}, {"spec.parentRef: Invalid value: ..."}}});
}

} // namespace troupe::policies::validation

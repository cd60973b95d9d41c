#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(api_service, is_named_after_its_group_and_says_whom_to_trust) {
  run_rules("apiregistration.k8s.io/v1", "APIService",
            R"({"metadata":{"name":"v1.example.com"},"spec":{"group":"example.com",
"version":"v1","groupPriorityMinimum":100,"versionPriority":10,"caBundle":"YQ==","service":{"namespace":"n","name":"s","port":443}}})",
            {{"a good one", {}, {}},
             {"another name",
              {{"metadata.name", R"("x")"}},
              {"metadata.name: Invalid value: \"x\": must be `spec.version..."}},
             {"no priority",
              {{"spec.versionPriority", "0"}},
              {"spec.versionPriority: Invalid value: 0: must be positive and less than 1000"}},
             {"both ways",
              {{"spec.insecureSkipTLSVerify", "true"}},
              {"spec.insecureSkipTLSVerify: Invalid value: true: may not be true..."}},
             {"local",
              {{"spec.service", "-"}},
              {"spec.caBundle: Invalid value: local APIServices may not have a caBundle"}}});
}

TEST(api_service, changed_conditions_need_a_known_status) {
  run_update_rules(
      "apiregistration.k8s.io/v1", "APIService",
      R"({"metadata":{"name":"v1.a.io"},"status":{"conditions":[{"type":"A","status":"x"}]}})",
      {{"stored", {}, {}},
       {"valid", {{"status.conditions[0].status", R"("True")"}}, {}},
       {"invalid", {{"status.conditions[0].status", R"("y")"}}, {"status.conditions[0].status: Unsupported..."}}},
      write::status);
}

} // namespace troupe::policies::validation

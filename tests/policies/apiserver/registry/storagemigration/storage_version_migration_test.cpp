#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(storage_version_migration, is_validated) {
  const std::string version = "storagemigration.k8s.io/v1", kind = "StorageVersionMigration";
  const std::string done = R"({"metadata":{"name":"m"},"spec":{"resource":{"resource":"secrets"}},
    "status":{"resourceVersion":"5","conditions":[
      {"type":"Succeeded","status":"True","reason":"Done","lastTransitionTime":"2026-01-01T00:00:00Z"}]}})";
  run_rules(version, kind, done,
            {{"valid", {}, {}},
             {"no resource", {{"spec.resource", "{}"}}, {"spec.resource.resource: Required value: ..."}},
             {"a version", {{"spec.resource.group", R"("apps/v1")"}}, {"spec.resource.group: Invalid value: ..."}}});
  run_update_rules(version, kind, done,
                   {{"another resource", {{"spec.resource.resource", R"("pods")"}}, {"spec: Invalid value: ..."}}});
  run_update_rules(
      version, kind, done,
      {{"unchanged", {}, {}},
       {"another version",
        {{"status.resourceVersion", R"("6")"}},
        {"status.resourceVersion: Invalid value: \"6\": field is immutable"}},
       {"undone", {{"status.conditions[0].status", R"("False")"}}, {"status.conditions: Invalid value: ..."}}},
      write::status);
}

} // namespace troupe::policies::validation

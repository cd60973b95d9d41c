#include "policies/apiserver/registry/kind.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kinds {

TEST(custom_resource_definition, gets_its_other_names_and_remembers_each_storage_version) {
  auto& rules = of({"apiextensions.k8s.io", "v1", "CustomResourceDefinition"});
  auto body = api::json::parse(R"({"spec":{"names":{"kind":"BackupPlan"},"versions":[{"name":"v1","storage":true}]}})")
                  .as_object();
  const strategy::random_source none;
  rules.defaults(body);
  rules.prepare.create(body, {{}, none});
  EXPECT_EQ(api::string_at(body, {"spec", "names", "singular"}), "backupplan");
  EXPECT_EQ(api::string_at(body, {"spec", "names", "listKind"}), "BackupPlanList");
  api::set_at(body, {"spec", "versions"}, api::json::parse(R"([{"name":"v1"},{"name":"v2","storage":true}])"));
  rules.prepare.update("", body, {}, {{}, none});
  EXPECT_EQ(*api::find(body, {"status", "storedVersions"}), api::json::parse(R"(["v1","v2"])"));
}

} // namespace troupe::policies::kinds

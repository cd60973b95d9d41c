#include "tests/policies/apiserver/webhooks/hooks.hpp"

namespace troupe::policies::webhooks {

TEST(request_match, without_resource_rules_means_all_but_what_is_excluded_by_name) {
  const auto declared = yaml("{excludeResourceRules: [{operations: ['*'], apiGroups: [''], apiVersions: ['*'], "
                             "resources: [pods], resourceNames: [own]}]}");
  const request_match of_policy(declared.as_object(), "resourceRules"), of_webhook(declared.as_object(), "rules");
  auto of = creation_of("", "v1", "pods");
  EXPECT_EQ(of_policy.wanted_version(of, schema::registry::builtin()), of.type.get());
  EXPECT_EQ(of_webhook.wanted_version(of, schema::registry::builtin()), nullptr);
  of.name = "own";
  EXPECT_EQ(of_policy.wanted_version(of, schema::registry::builtin()), nullptr);
}

} // namespace troupe::policies::webhooks

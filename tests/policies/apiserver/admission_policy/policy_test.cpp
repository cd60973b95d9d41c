#include "tests/policies/apiserver/admission_policy/bound.hpp"

namespace troupe::policies::admission_policy {

TEST(admission_policy, counts_only_with_a_binding_and_is_compiled_once) {
  api::object_table policies, bindings;
  for (auto* name : {"a", "b", "unbound"})
    policies.put(named(name, "validations: [{expression: 'true'}]"));
  bindings.put(named("first", "policyName: b"));
  bindings.put(named("second", "policyName: a"));
  bindings.put(named("third", "policyName: gone"));
  const auto all = bind_policies(policies, bindings);
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0]->binding->name(), "second");
  EXPECT_EQ(bind_policies(policies, bindings, all)[0]->rules, all[0]->rules);
}

TEST(admission_policy, never_stands_in_the_way_of_its_own_removal) {
  const auto all = bound("matchConstraints: {resourceRules: [{operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], "
                         "resources: ['*']}]}");
  auto& types = schema::registry::builtin();
  EXPECT_TRUE(all.wanted_version(creation(group, "validatingwebhookconfigurations"), types));
  EXPECT_FALSE(all.wanted_version(creation(group, "validatingadmissionpolicybindings"), types));
}

} // namespace troupe::policies::admission_policy

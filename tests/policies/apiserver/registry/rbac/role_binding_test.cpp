#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(role, bindings) {
  constexpr std::string_view binding =
      R"({"metadata":{"name":"b"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"r"},
    "subjects":[{"kind":"ServiceAccount","name":"a","namespace":"n"},{"kind":"User","name":"u",
"apiGroup":"rbac.authorization.k8s.io"}]})";
  run_rules(
      "rbac.authorization.k8s.io/v1", "ClusterRoleBinding", binding,
      {{"a good one", {}, {}},
       {"a role of a namespace",
        {{"roleRef.kind", R"("Role")"}},
        {"roleRef.kind: Unsupported value: \"Role\": supported values: \"ClusterRole\""}},
       {"no role", {{"roleRef.name", "-"}}, {"roleRef.name: Required value"}},
       {"an account without namespace", {{"subjects[0].namespace", "-"}}, {"subjects[0].namespace: Required value"}},
       {"a user of another group",
        {{"subjects[1].apiGroup", R"("x")"}},
        {"subjects[1].apiGroup: Unsupported value: \"x\": supported values: \"rbac.authorization.k8s.io\""}},
       {"an unknown kind",
        {{"subjects[0].kind", R"("x")"}},
        {"subjects[0].kind: Unsupported value: \"x\": supported values: \"ServiceAccount\", \"User\", \"Group\""}}});
  run_update_rules("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", binding,
                   {{"other subjects", {{"subjects", "[]"}}, {}},
                    {"another role", {{"roleRef.name", R"("s")"}}, {"roleRef: Invalid value: ..."}}});
}

} // namespace troupe::policies::validation

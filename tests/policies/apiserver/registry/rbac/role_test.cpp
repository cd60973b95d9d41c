#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(role, rules) {
  run_rules("rbac.authorization.k8s.io/v1", "Role",
            R"({"metadata":{"name":"r:x","namespace":"n"},"rules":[{"verbs":["get"],"apiGroups":[""],
"resources":["pods"]}]})",
            {{"a good one", {}, {}},
             {"no verbs",
              {{"rules[0].verbs", "[]"}},
              {"rules[0].verbs: Required value: verbs must contain at least one value"}},
             {"no resources",
              {{"rules[0].resources", "[]"}},
              {"rules[0].resources: Required value: resource rules must supply at least one resource"}},
             {"paths in a namespace",
              {{"rules", R"([{"verbs":["get"],"nonResourceURLs":["/a"]}])"}},
              {"rules[0].nonResourceURLs: Invalid value: [\"/a\"]: namespaced rules cannot apply to "
               "non-resource URLs"}}});
  run_rules("rbac.authorization.k8s.io/v1", "ClusterRole",
            R"({"metadata":{"name":"r"},"rules":[{"verbs":["get"],"nonResourceURLs":["/a"]}]})",
            {{"paths", {}, {}},
             {"paths and resources",
              {{"rules[0].resources", R"(["pods"])"}},
              {"rules[0].nonResourceURLs: Invalid value: [\"/a\"]: rules cannot apply to both regular "
               "resources and non-resource URLs"}},
             {"an aggregation of nothing",
              {{"aggregationRule", "{}"}},
              {"aggregationRule.clusterRoleSelectors: Required value: at least one clusterRoleSelector required if "
               "aggregationRule is non-nil"}}});
}

} // namespace troupe::policies::validation

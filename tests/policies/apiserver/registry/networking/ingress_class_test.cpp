#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(ingress, classes) {
  constexpr std::string_view type = R"({"metadata":{"name":"c"},"spec":{"controller":"acme.io/x"}})";
  run_rules("networking.k8s.io/v1", "IngressClass", type,
            {{"a good one", {}, {}},
             {"no controller", {{"spec", "{}"}}, {"spec.controller: Required value"}},
             {"no domain",
              {{"spec.controller", R"("x")"}},
              {"spec.controller: Invalid value: \"x\": must be a domain-prefixed path (such as \"acme.io/foo\")"}},
             {"parameters of a namespace",
              {{"spec.parameters", R"({"kind":"K","name":"n","scope":"Namespace"})"}},
              {"spec.parameters.namespace: Required value: `parameters.scope` is set to 'Namespace'"}}});
  run_update_rules("networking.k8s.io/v1", "IngressClass", type,
                   {{"the controller stays",
                     {{"spec.controller", R"("acme.io/y")"}},
                     {"spec.controller: Invalid value: \"acme.io/y\": field is immutable"}}});
}

} // namespace troupe::policies::validation

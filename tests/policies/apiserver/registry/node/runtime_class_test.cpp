#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(object_class, of_runtimes) {
  constexpr std::string_view type = R"({"metadata":{"name":"r"},"handler":"runc"})";
  run_rules(
      "node.k8s.io/v1", "RuntimeClass", type,
      {{"a good one", {}, {}},
       {"a bad handler", {{"handler", R"("A")"}}, {"handler: Invalid value: \"A\": a lowercase RFC 1123 label..."}}});
  run_update_rules(
      "node.k8s.io/v1", "RuntimeClass", type,
      {{"the handler stays", {{"handler", R"("kata")"}}, {"handler: Invalid value: \"kata\": field is immutable"}}});
}

} // namespace troupe::policies::validation

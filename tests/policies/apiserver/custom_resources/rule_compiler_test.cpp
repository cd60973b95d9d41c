#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

std::string compile_error(std::string_view schema, std::string_view rule) {
  const test_schema s(fmt::format(
      "{{type: object, properties: {{x: {}}}, x-kubernetes-validations: [{{rule: \"{}\"}}]}}", schema, rule));
  return s.root.rules.at(0).test ? "" : s.root.rules[0].test.error().message();
}

TEST(rule_compiler, rules_have_the_types_of_the_schema) {
  EXPECT_EQ(compile_error("{type: string, format: duration}", "self.x < duration('1h') && self.metadata.name != ''"),
            "");
  EXPECT_EQ(compile_error("{type: object, additionalProperties: {type: integer}}", "self.x.all(k, self.x[k] > 0)"), "");
  EXPECT_THAT(compile_error("{type: string}", "self.x > 1"), HasSubstr("found no matching overload for '_>_'"));
  EXPECT_THAT(compile_error("{type: string}", "has(self.metadata.labels)"), HasSubstr("undefined field 'labels'"));
  EXPECT_THAT(compile_error("{x-kubernetes-preserve-unknown-fields: true}", "has(self.x)"),
              HasSubstr("undefined field 'x'"));
  EXPECT_EQ(compile_error("{type: integer}", "self.x"), "cel expression must evaluate to a bool");
}

} // namespace
} // namespace troupe::policies::custom_resources

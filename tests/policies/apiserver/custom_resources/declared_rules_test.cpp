#include "policies/apiserver/custom_resources/definition_rules.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

std::vector<std::string> faults_of_declaration(std::string_view schema) {
  const test_schema s(fmt::format("{{type: object, properties: {{x: {}}}}}", schema));
  api::field_errors errors;
  validation::report out(errors);
  check_rules_and_defaults(out, validation::field_path("s"), s.root);
  return lines_of(errors);
}

TEST(declared_rules, costs_are_estimated_from_the_sizes_that_the_schema_allows) {
  constexpr auto list =
      "{{type: array, {} items: {{type: string, {} x-kubernetes-validations: [{{rule: \"self.contains('a')\"}}]}}}}";
  EXPECT_THAT(faults_of_declaration(fmt::format(list, "maxItems: 100,", "maxLength: 100,")), IsEmpty());
  EXPECT_THAT(faults_of_declaration(fmt::format(list, "", "")),
              ElementsAre(HasSubstr("estimated rule cost exceeds budget by factor of more than 100x"),
                          HasSubstr("for entire OpenAPIv3 schema")));
}

TEST(declared_rules, rules_and_defaults_that_cannot_work_are_refused) {
  constexpr std::string_view cases[][2] = {
      {"{type: integer, x-kubernetes-validations: [{rule: 'self >'}]}", "compilation failed"},
      {"{type: integer, x-kubernetes-validations: [{rule: 'true', messageExpression: self}]}",
       "must evaluate to a string"},
      {"{type: integer, x-kubernetes-validations: [{rule: 'true', fieldPath: .a}]}", "must be a valid path"},
      {"{type: array, maxItems: 1, items: {type: integer, x-kubernetes-validations: [{rule: self == oldSelf}]}}",
       "uncorrelatable portion of the schema within s.properties[x]"},
      {"{type: integer, maximum: 1, default: 2}", "s.properties[x].default: Invalid value: 2"},
      {"{type: integer, default: 2, x-kubernetes-validations: [{rule: self < 2}]}", "failed rule"},
      {"{type: object, default: {a: 1}}", "must not have unknown fields"}};
  for (auto& [schema, said] : cases)
    EXPECT_THAT(faults_of_declaration(schema), ElementsAre(HasSubstr(std::string(said)))) << schema;
}

} // namespace
} // namespace troupe::policies::custom_resources

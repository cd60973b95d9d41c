#include "policies/apiserver/custom_resources/definition_rules.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

std::vector<std::string> faults_of_structure(std::string_view member) {
  const test_schema s(fmt::format("{{type: object, properties: {{{}}}}}", member));
  api::field_errors errors;
  validation::report out(errors);
  check_structure(out, validation::field_path("s"), s.root);
  return lines_of(errors);
}

TEST(structure_rules, what_generators_write_is_structural) {
  for (auto member :
       {"x: {x-kubernetes-int-or-string: true, anyOf: [{type: integer}, {type: string}]}",
        "x: {x-kubernetes-int-or-string: true, allOf: [{anyOf: [{type: integer}, {type: string}]}, {minimum: 1}]}",
        "x: {x-kubernetes-preserve-unknown-fields: true}",
        "metadata: {type: object, properties: {name: {type: string, maxLength: 9}}}",
        "x: {type: object, properties: {a: {type: string}}, oneOf: [{required: [a]}, {properties: {a: {enum: [b]}}}]}"})
    EXPECT_THAT(faults_of_structure(member), IsEmpty()) << member;
}

TEST(structure_rules, only_alternatives_of_the_root_must_keep_to_declared_fields) {
  EXPECT_THAT(faults_of_structure("x: {type: object, not: {properties: {a: {items: {properties: {b: {}}}}}}}"),
              IsEmpty());
  const test_schema s("{type: object, not: {properties: {a: {}}}}");
  api::field_errors errors;
  validation::report out(errors);
  check_structure(out, validation::field_path("s"), s.root);
  EXPECT_THAT(lines_of(errors),
              ElementsAre("s.properties[a]: Required value: because it is defined in s.not.properties[a]"));
}

TEST(structure_rules, each_fault_is_named_at_its_place) {
  constexpr std::string_view cases[][2] = {
      {"x: {}", "s.properties[x].type: Required value: must not be empty for specified object fields"},
      {"x: {type: array}", "s.properties[x].items: Required value: must be specified"},
      {"x: {type: text}", R"(s.properties[x].type: Unsupported value: "text")"},
      {"x: {type: string, $ref: a}", "s.properties[x].$ref: Forbidden: $ref is not supported"},
      {"x: {type: string, pattern: '('}", "must be a valid regular expression"},
      {"x: {type: string, anyOf: [{description: a}]}",
       "s.properties[x].anyOf[0].description: Forbidden: must be empty to be structural"},
      {"x: {type: object, properties: {a: {type: string}}, additionalProperties: {type: string}}", "mutual exclusive"},
      {"x: {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [k], items: {type: object, "
       "properties: {k: {type: string}}}}",
       "must have a default or be a required property"},
      {"x: {type: array, x-kubernetes-list-type: set, items: {type: object}}", "must be atomic as item of a list"},
      {"metadata: {type: object, properties: {labels: {type: object}}}",
       "must not specify anything other than name and generateName"}};
  for (auto& [member, said] : cases)
    EXPECT_THAT(faults_of_structure(member), ElementsAre(HasSubstr(std::string(said)))) << member;
}

} // namespace
} // namespace troupe::policies::custom_resources

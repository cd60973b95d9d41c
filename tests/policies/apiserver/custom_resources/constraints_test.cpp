#include "policies/apiserver/custom_resources/constraints.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

std::vector<std::string> unmet(std::string_view schema, std::string_view value, std::string_view before = {}) {
  const test_schema s(fmt::format("{{properties: {{x: {}}}}}", schema));
  const auto old = yaml(before);
  api::field_errors out;
  check_constraints(out, validation::field_path("x"), yaml(value), before.empty() ? nullptr : &old,
                    *s.root.property("x"));
  return lines_of(out);
}

TEST(constraints, each_keyword_takes_one_value_and_refuses_another_in_the_words_of_kubernetes) {
  constexpr std::string_view cases[][4] = {
      {"{type: integer}", "2.0", "'2'", R"(x: Invalid value: "string": x in body must be of type integer: "string")"},
      {"{x-kubernetes-int-or-string: true}", "5%", "1.5",
       R"(x: Invalid value: "number": x in body must be of type integer,string: "number")"},
      {"{maximum: 10}", "10", "15", "x: Invalid value: 15: x in body should be less than or equal to 10"},
      {"{minimum: 0, exclusiveMinimum: true}", "0.5", "0", "x: Invalid value: 0: x in body should be greater than 0"},
      {"{multipleOf: 0.1}", "0.3", "0.35", "x: Invalid value: 0.35: x in body should be a multiple of 0.1"},
      {"{maxLength: 2}", "äö", "abc", "x: Too long: may not be more than 2 bytes"},
      {"{minLength: 2}", "ab", "a", R"(x: Invalid value: "a": x in body should be at least 2 chars long)"},
      {"{pattern: '^a+$'}", "aa", "b", R"(x: Invalid value: "b": x in body should match '^a+$')"},
      {"{format: ipv4}", "1.2.3.4", "1.2.3", R"(x: Invalid value: "1.2.3": x in body must be of type ipv4: "1.2.3")"},
      {"{enum: [a, 1]}", "1.0", "c", R"(x: Unsupported value: "c": supported values: "a", "1")"},
      {"{maxItems: 1}", "[1]", "[1, 2]", "x: Too many: 2: must have at most 1 item"},
      {"{minProperties: 1}", "{a: 1}", "{}", "x: Invalid value: 0: x in body should have at least 1 properties"},
      {"{required: [a]}", "{a: 1}", "{}", "x.a: Required value"},
      {"{items: {type: string, nullable: true}}", "[null]", "[a, 1]",
       R"(x[1]: Invalid value: "integer": x[1] in body must be of type string: "integer")"},
      {"{x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [k]}", "[{k: 1}, {k: 2}]", "[{k: 1}, {k: 1, v: 2}]",
       R"(x[1]: Duplicate value: {"k":1})"},
      {"{oneOf: [{required: [a]}, {required: [b]}]}", "{a: 1}", "{a: 1, b: 1}",
       R"(<nil>: Invalid value: "": "x" must validate one and only one schema (oneOf). Found 2 valid alternatives)"},
      {"{not: {enum: [a]}}", "b", "a", R"x(<nil>: Invalid value: "": "x" must not validate the schema (not))x"},
      {"{x-kubernetes-embedded-resource: true}", "{apiVersion: v1, kind: K, metadata: {}}", "{apiVersion: v1}",
       "x.kind: Required value: must not be empty"}};
  for (auto& [schema, good, bad, said] : cases) {
    EXPECT_THAT(unmet(schema, good), IsEmpty()) << schema;
    EXPECT_THAT(unmet(schema, bad), ElementsAre(said)) << schema;
  }
}

TEST(constraints, what_an_update_leaves_alone_stays_valid) {
  constexpr std::string_view list =
      "{x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [k], items: {properties: {v: {maximum: 1}}}}";
  EXPECT_THAT(unmet(list, "[{k: new, v: 1}, {k: a, v: 5}]", "[{k: a, v: 5}]"), IsEmpty());
  EXPECT_THAT(unmet(list, "[{k: a, v: 6}]", "[{k: a, v: 5}]"), ElementsAre(HasSubstr("x[0].v: Invalid value: 6")));
  EXPECT_THAT(unmet("{x-kubernetes-list-type: set}", "[a, a, b]", "[a, a]"), IsEmpty());
  EXPECT_THAT(unmet("{x-kubernetes-list-type: set}", "[a, a]", "[a]"), ElementsAre(HasSubstr("Duplicate value")));
  // Items without keys cannot be told from each other.
  EXPECT_THAT(unmet("{items: {maximum: 1}}", "[5, 1]", "[5]"), ElementsAre(HasSubstr("x[0]: Invalid value: 5")));
}

} // namespace
} // namespace troupe::policies::custom_resources

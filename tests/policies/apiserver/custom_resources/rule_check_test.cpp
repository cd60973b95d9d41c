#include "policies/apiserver/custom_resources/constraints.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

constexpr std::string_view ruled_schema = R"yaml(
type: object
x-kubernetes-validations:
- {rule: "self.least <= self.most", messageExpression: "'at most ' + string(self.most)", fieldPath: .least}
properties:
  least: {type: integer}
  most: {type: integer, x-kubernetes-validations: [{rule: "self < 100"}]}
  disks:
    type: array
    x-kubernetes-list-type: map
    x-kubernetes-list-map-keys: [name]
    items:
      type: object
      properties:
        name: {type: string}
        size:
          type: integer
          x-kubernetes-validations: [{rule: "self >= oldSelf", message: may not shrink, reason: FieldValueForbidden}]
)yaml";

std::vector<std::string> failed_rules(std::string_view value, std::string_view before = {},
                                      api::field_errors out = {}) {
  static const test_schema s(ruled_schema);
  const auto old = yaml(before);
  check_rules(out, validation::field_path("spec"), yaml(value), before.empty() ? nullptr : &old, s.root);
  return lines_of(out);
}

TEST(rule_check, failures_have_their_message_and_their_place) {
  EXPECT_THAT(failed_rules("{least: 1, most: 2, disks: [{name: a, size: 1}]}"), IsEmpty());
  EXPECT_THAT(
      failed_rules("{least: 300, most: 200}"),
      ElementsAre("spec.least: Invalid value: at most 200", "spec.most: Invalid value: 200: failed rule: self < 100"));
  EXPECT_THAT(
      failed_rules("{most: 2}"),
      ElementsAre(R"(spec: Invalid value: "object": no such key: least evaluating rule: self.least <= self.most)"));
}

TEST(rule_check, transitions_compare_items_of_the_same_key_and_unchanged_values_stay_valid) {
  EXPECT_THAT(failed_rules("{least: 1, most: 200, disks: [{name: new, size: 0}, {name: a, size: 4}]}",
                           "{least: 0, most: 200, disks: [{name: a, size: 5}]}"),
              ElementsAre("spec.disks[1].size: Forbidden: may not shrink"));
}

TEST(rule_check, rules_do_not_run_on_values_of_the_wrong_shape) {
  EXPECT_THAT(failed_rules("{least: x}", {}, {{api::field_error_type::type_invalid, "spec.least"}}),
              ElementsAre(testing::_, HasSubstr("some validation rules were not checked")));
}

TEST(rule_check, an_object_has_a_budget) {
  const test_schema s("{type: array, items: {type: integer}, x-kubernetes-validations: "
                      "[{rule: 'self.all(a, self.all(b, a == b))'}, {rule: 'false'}]}");
  api::field_errors out;
  check_rules(out, validation::field_path("x"), json::array(2000, json::value(1)), nullptr, s.root);
  EXPECT_THAT(lines_of(out), ElementsAre(HasSubstr("no further validation rules will be run")));
}

} // namespace
} // namespace troupe::policies::custom_resources

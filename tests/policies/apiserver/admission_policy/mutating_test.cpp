#include "tests/policies/apiserver/admission_policy/bound.hpp"

namespace troupe::policies::admission_policy {

TEST(mutating_policy, merges_lists_by_their_keys_and_shows_each_mutation_the_last) {
  const auto said = verdict_of(bound(R"(mutations: [
    {applyConfiguration: {expression:
      "Object{spec: Object.spec{containers: [Object.spec.containers{name: 'b', image: 'j'}]}}"}},
    {patchType: JSONPatch, jsonPatch: {expression:
      "[JSONPatch{op: 'add', path: '/spec/priority', value: size(object.spec.containers)}]"}}])"));
  ASSERT_TRUE(said.changed) << said.refusal.value().message;
  EXPECT_EQ(api::int_at(said.changed->spec(), {"priority"}), 2);
}

TEST(mutating_policy, a_failed_test_changes_nothing_and_other_failures_refuse) {
  auto patched = [](std::string_view last) {
    return verdict_of(bound(fmt::format(R"(mutations: [{{patchType: JSONPatch, jsonPatch: {{expression:
      "[JSONPatch{{op: 'add', path: '/spec/priority', value: 1}},
        JSONPatch{{op: '{}', path: '/spec/a/b', value: 1}}]"}}}}])",
                                        last)));
  };
  EXPECT_FALSE(patched("test").changed || patched("test").refusal);
  EXPECT_THAT(patched("add").refusal.value().message, HasSubstr("add operation does not apply: /spec/a/b"));
}

TEST(mutating_policy, refuses_a_field_that_the_type_does_not_have) {
  const auto said = verdict_of(bound(R"(mutations: [{patchType: JSONPatch, jsonPatch: {expression:
    "[JSONPatch{op: 'add', path: '/spec/prority', value: 1}]"}}])"));
  EXPECT_THAT(said.refusal.value().message, HasSubstr(R"(unknown field "spec.prority")"));
}

TEST(mutating_policy, does_not_replace_what_is_atomic) {
  const auto said = verdict_of(bound(R"(mutations: [{applyConfiguration: {expression:
    "Object{spec: Object.spec{containers: [Object.spec.containers{name: 'a', args: ['x']}]}}"}}])"));
  EXPECT_THAT(said.refusal.value().message,
              HasSubstr("may not mutate atomic arrays, maps or structs: .spec.containers[0].args"));
}

} // namespace troupe::policies::admission_policy

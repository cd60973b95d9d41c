#include "tests/policies/apiserver/admission_policy/bound.hpp"

namespace troupe::policies::admission_policy {

TEST(validating_policy, refuses_in_the_words_of_kubernetes) {
  const auto plain = verdict_of(bound("validations: [{expression: 'false '}]")).refusal.value();
  EXPECT_EQ(plain.code, 422);
  EXPECT_EQ(plain.message, "pods \"web\" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' denied request: "
                           "failed expression: false");
  const auto own = verdict_of(bound("validations: [{expression: 'false', message: never, reason: Forbidden, "
                                    "messageExpression: object.none}]"));
  EXPECT_EQ(own.refusal.value().code, 403);
  EXPECT_THAT(own.refusal.value().message, testing::EndsWith(": never"));
}

TEST(validating_policy, warns_and_audits_where_the_binding_says_so) {
  const auto said = verdict_of(bound("validations: [{expression: 'false', message: m}], "
                                     "auditAnnotations: [{key: k, valueExpression: request.name}]",
                                     "validationActions: [Warn, Audit]"));
  EXPECT_FALSE(said.refusal);
  EXPECT_THAT(said.notes.warnings,
              testing::ElementsAre("Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': m"));
  EXPECT_EQ(said.notes.annotations.at("p/k"), "web");
  EXPECT_THAT(said.notes.annotations.at("validation.policy.admission.k8s.io/validation_failure"),
              HasSubstr(R"("message":"m")"));
}

TEST(validating_policy, variables_are_fields_that_can_be_asked_for) {
  auto refusal = [](const std::string& expression) {
    const auto said = verdict_of(bound("variables: [{name: a, expression: '1'}, {name: b, expression: object.none}], "
                                       "validations: [{expression: '" +
                                       expression + "'}]"));
    return said.refusal ? said.refusal->message : "";
  };
  EXPECT_EQ(refusal("has(variables.a) && variables.?a.orValue(2) + 1 == 2"), "");
  EXPECT_EQ(refusal("[{\"b\": 1}].all(variables, !has(variables.a))"), "") << "a loop's variable goes first";
  EXPECT_THAT(refusal("has(variables.b)"), HasSubstr("no such key: none"));
  EXPECT_THAT(refusal("has(variables.c)"), HasSubstr("undefined field 'c'"));
}

TEST(validating_policy, errors_go_by_the_failure_policy) {
  const std::string broken = "validations: [{expression: object.none}]";
  EXPECT_THAT(verdict_of(bound(broken)).refusal.value().message, HasSubstr("resulted in error: no such key: none"));
  EXPECT_FALSE(verdict_of(bound(broken + ", failurePolicy: Ignore")).refusal);
  EXPECT_FALSE(verdict_of(bound(broken + ", matchConditions: [{expression: 'false'}]")).refusal);
  EXPECT_THAT(verdict_of(bound(broken, "validationActions: [Warn]"), troupe::failure("gone")).refusal.value().message,
              HasSubstr("failed to configure binding: gone"));
}

} // namespace troupe::policies::admission_policy

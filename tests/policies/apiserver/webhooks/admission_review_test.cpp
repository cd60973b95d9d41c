#include "tests/policies/apiserver/webhooks/hooks.hpp"

namespace troupe::policies::webhooks {
namespace {

admission_review review_by(const webhook_ptr& hook) {
  const auto of = creation_of("", "v1", "configmaps");
  return {hook,     of,
          *of.type, object_of("{apiVersion: v1, kind: ConfigMap, metadata: {name: m}, data: {a: b}}").get(),
          nullptr,  "id"};
}

std::string response(std::string_view members) {
  return api::json::serialize(
      yaml(fmt::format("{{apiVersion: admission.k8s.io/v1, kind: AdmissionReview, response: {{{}}}}}", members)));
}

// [{"op":"add","path":"/data/c","value":"d"}]
constexpr std::string_view patch =
    "uid: id, allowed: true, patchType: JSONPatch, patch: W3sib3AiOiJhZGQiLCJwYXRoIjoiL2RhdGEvYyIsInZhbHVlIjoiZCJ9XQ==";

TEST(admission_review, a_patch_changes_the_object_if_the_webhook_may) {
  const auto review = review_by(hook_with("failurePolicy: Fail"));
  EXPECT_EQ(api::string_at(api::json::parse(review.request()), {"request", "name"}), "m");
  EXPECT_EQ(review.judge(response(patch)).changed->body().at("data"), yaml("{a: b, c: d}"));
  EXPECT_THAT(review_by(hook_with("failurePolicy: Fail", "Validating")).judge(response(patch)).refusal.value().message,
              testing::HasSubstr("validating webhook may not return response.patch"));
}

TEST(admission_review, a_denial_has_the_webhook_s_words_and_never_the_code_of_a_success) {
  const auto said = review_by(hook_with("failurePolicy: Ignore"))
                        .judge(response("uid: id, status: {code: 200, message: too red}, warnings: [w]"));
  EXPECT_EQ(said.refusal.value().code, 400);
  EXPECT_EQ(said.refusal.value().message, R"(admission webhook "a.b.c" denied the request: too red)");
  EXPECT_THAT(said.notes.warnings, testing::ElementsAre("w"));
}

TEST(admission_review, the_failure_policy_decides_where_no_fit_answer_comes) {
  for (auto& got : {error_or<std::string>(troupe::failure("refused")), error_or<std::string>("<html>"),
                    error_or<std::string>(response("uid: other, allowed: true")),
                    error_or<std::string>(response("uid: id, allowed: true, patch: W10=")),
                    error_or<std::string>(response("uid: id, allowed: true, patchType: JSONPatch"))}) {
    EXPECT_FALSE(review_by(hook_with("failurePolicy: Ignore")).judge(got).refusal);
    EXPECT_THAT(review_by(hook_with("failurePolicy: Fail")).judge(got).refusal.value().message,
                testing::StartsWith(R"(Internal error occurred: failed calling webhook "a.b.c": )"));
  }
}

TEST(admission_review, a_connection_is_shown_by_its_options) {
  auto* exec = schema::registry::builtin().find("", "v1", "pods")->find_subresource("exec");
  EXPECT_EQ(connect_options(*exec,
                            {{"command", std::string("ls\0-l", 5)}, {"stdin", "true"}, {"tty", "false"}, {"kind", "x"}})
                ->body(),
            yaml("{kind: PodExecOptions, apiVersion: v1, command: [ls, -l], stdin: true}"));
}

} // namespace
} // namespace troupe::policies::webhooks

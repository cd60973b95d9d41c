#include "policies/apiserver/admission_policy/static_manifests.hpp"
#include "policies/text/strings.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::admission_policy {
namespace {

const std::string valid_manifests = R"(
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: p.static.k8s.io}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]}
  validations: [{expression: "false"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: b.static.k8s.io}
spec: {policyName: p.static.k8s.io, validationActions: [Deny]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: w.static.k8s.io}
webhooks: [{name: a.b.c, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {url: "https://a"}}]
---
)";

TEST(static_manifests, are_defaulted) {
  const auto objects = read_static_manifests(valid_manifests);
  ASSERT_TRUE(objects) << objects.error();
  ASSERT_EQ(objects->size(), 3U);
  EXPECT_EQ(api::string_at(objects->front()->spec(), {"failurePolicy"}), "Fail");
}

TEST(static_manifests, reject_invalid_objects_and_references_to_the_api) {
  const auto expect_error = [](std::string_view from, std::string_view to, const char* message) {
    const auto objects = read_static_manifests(troupe::text::replace_all(valid_manifests, from, to));
    EXPECT_THAT(objects ? "" : objects.error().message(), testing::HasSubstr(message));
  };
  expect_error("b.static", "b", "must end with .static.k8s.io");
  expect_error("policyName: p", "policyName: q", "lack its policy");
  expect_error("validations", "validation", "unknown field");
  expect_error("false", "1 +", "spec.validations[0].expression");
  expect_error("spec:\n", "spec:\n  paramKind: {apiVersion: v1, kind: Secret}\n", "cannot have spec.paramKind");
  expect_error(R"(url: "https://a")", "service: {namespace: a, name: b}", "needs clientConfig.url");
  expect_error("MutatingWebhookConfiguration", "Pod", "expected a policy");
  expect_error(valid_manifests, valid_manifests + valid_manifests, "defined twice");
  expect_error(valid_manifests, valid_manifests.substr(0, valid_manifests.find("---")), "add a binding");
  expect_error(valid_manifests, "# Nothing\n", "found no policy");
}

TEST(static_manifests, reject_options_that_would_have_no_effect) {
  const auto read = [](const std::string& plugin) {
    const auto found = manifest_directories(manifest_documents("plugins: [{" + plugin + "}]").value().at(0));
    return found ? found->at(0) : found.error().message();
  };
  const std::string webhook = "name: MutatingAdmissionWebhook, configuration: ";
  EXPECT_EQ(read(webhook + "{staticManifestsDir: /a}"), "/a");
  EXPECT_THAT(read(webhook + "{staticManifestsDir: a}"), testing::HasSubstr("absolute"));
  EXPECT_THAT(read(webhook + "{staticManifestsDir: /a, kubeConfigFile: /b}"), testing::HasSubstr("kubeConfigFile"));
  EXPECT_THAT(read("name: PodSecurity"), testing::HasSubstr("cannot be configured"));
}

} // namespace
} // namespace troupe::policies::admission_policy

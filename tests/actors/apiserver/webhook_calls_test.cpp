#include "tests/support/api_fixture.hpp"

namespace troupe::actors::apiserver {
namespace {

using webhook_calls_test = api_fixture;

// The fixture has no outbound actor, so every call of a webhook fails.
TEST_F(webhook_calls_test, a_webhook_that_fails_open_is_reported) {
  start_api();
  const auto hooks = object(R"({"metadata":{"name":"w"},"webhooks":[{"name":"w.example.com","failurePolicy":"Ignore",
    "sideEffects":"None","admissionReviewVersions":["v1"],"timeoutSeconds":1,
    "clientConfig":{"service":{"namespace":"a","name":"missing"}},
    "rules":[{"apiGroups":[""],"apiVersions":["v1"],"operations":["CREATE"],"resources":["configmaps"]}]}]})");
  const resource_path configurations{"admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations"};
  ASSERT_EQ(call(create(admin(), configurations, hooks)).code, 201);
  EXPECT_EQ(call(create(admin(), config_maps, object(R"({"metadata":{"namespace":"a","name":"c"}})"))).code, 201);
  EXPECT_EQ(health::problems_of(sys).at(0).reason, "WebhookSkipped");
}

} // namespace
} // namespace troupe::actors::apiserver

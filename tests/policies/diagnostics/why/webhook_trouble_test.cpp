#include "policies/diagnostics/why/why.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::inspection {

TEST(webhook_trouble, tells_a_webhook_that_blocks_its_own_pods_from_one_that_blocks_others) {
  const auto set = api::json::parse(R"({"kind":"ReplicaSet","metadata":{"namespace":"a"},
    "spec":{"replicas":1,"template":{"metadata":{"labels":{"app":"hook"}}}},
    "status":{"conditions":[{"message":"failed calling webhook \"a.b.c\": no endpoints"}]}})")
                       .as_object();
  EXPECT_EQ(failed_webhook(set, {}), "a.b.c");
  auto service = api::json::parse(R"({"metadata":{"namespace":"a"},"spec":{"selector":{"app":"hook"}}})").as_object();
  EXPECT_EQ(webhook_reason(set, {"a.b.c", "c", service}, {}).code, "WebhookBlocksItself");
  api::set_at(service, {"metadata", "namespace"}, "b");
  EXPECT_EQ(webhook_reason(set, {"a.b.c", "c", service}, {}).code, "WebhookFails");
}

} // namespace troupe::policies::inspection

#include "policies/diagnostics/why/why.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

api::json::object written(const char* text) { return api::json::parse(text).as_object(); }

TEST(taint_trouble, only_taints_that_keep_the_pod_away_count) {
  const auto node = written(R"({"spec": {"taints": [
    {"key": "gpu", "value": "yes", "effect": "NoSchedule"}, {"key": "old", "effect": "PreferNoSchedule"},
    {"key": "lost", "effect": "NoExecute"}]}})");
  EXPECT_THAT(taints_against({}, node), testing::ElementsAre("gpu=yes:NoSchedule", "lost:NoExecute"));
  EXPECT_THAT(taints_against(written(R"({"spec": {"tolerations": [{"key": "gpu", "operator": "Exists"}]}})"), node),
              testing::ElementsAre("lost:NoExecute"));
  EXPECT_THAT(taints_against({}, {}), testing::IsEmpty());
}

TEST(taint_trouble, the_scheduler_must_blame_them) {
  auto pod = [](const char* message) {
    const api::json::object condition{{"type", "PodScheduled"}, {"status", "False"}, {"message", message}};
    return api::json::object{{"status", {{"conditions", api::json::array{condition}}}}};
  };
  EXPECT_TRUE(waits_for_taints(pod("0/1 nodes are available: 1 node(s) had untolerated taint(s).")));
  EXPECT_TRUE(waits_for_taints(pod("0/1 nodes are available: 1 node(s) had untolerated taint {a: b}.")));
  EXPECT_FALSE(waits_for_taints(pod("0/1 nodes are available: 1 Insufficient cpu.")));
  EXPECT_FALSE(waits_for_taints({}));
}

} // namespace
} // namespace troupe::policies::inspection

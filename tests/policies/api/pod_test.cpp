#include "policies/api/pod.hpp"
#include <gmock/gmock.h>

namespace troupe::api {
namespace {

TEST(pod_queries, a_pod_is_active_until_it_is_terminal_or_deleted) {
  EXPECT_TRUE(is_active(json::parse(R"({"status": {"phase": "Pending"}})")));
  EXPECT_FALSE(is_active(json::parse(R"({"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}})")));
  for (const auto* phase : {"Succeeded", "Failed"}) {
    const json::object pod{{"status", json::object{{"phase", phase}}}};
    EXPECT_TRUE(is_terminal(pod));
    EXPECT_FALSE(is_active(pod));
  }
}

TEST(pod_queries, only_a_true_ready_condition_is_ready) {
  EXPECT_TRUE(is_pod_ready(json::parse(R"({"status": {"conditions": [{"type": "Ready", "status": "True"}]}})")));
  EXPECT_FALSE(is_node_ready(json::parse(R"({"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}})")));
  EXPECT_FALSE(is_pod_ready(json::parse(R"({"status": {"conditions": [{"type": "Other", "status": "True"}]}})")));
}

TEST(pod_queries, lists_containers_in_start_order) {
  const auto spec = json::parse(R"({"ephemeralContainers": [{"name": "debug"}], "containers": [{"name": "app"}],
                                    "initContainers": [{"name": "proxy", "restartPolicy": "Always"}]})");
  std::vector<std::string_view> names;
  for (const auto container : all_containers(spec))
    names.push_back(container.name());
  EXPECT_THAT(names, testing::ElementsAre("proxy", "app", "debug"));
  EXPECT_EQ(init_and_regular_containers(spec).size(), 2U);
  EXPECT_TRUE(is_sidecar(all_containers(spec).front()));
}

} // namespace
} // namespace troupe::api

#include "policies/kubelet/pod/pod_status.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

TEST(allocated_requests, the_status_adds_up_containers_sidecars_and_overhead) {
  const auto pod = make_pod(R"({"overhead": {"memory": "1Mi"},
    "initContainers": [{"name": "side", "restartPolicy": "Always", "resources": {"requests": {"cpu": "50m"}}},
                       {"name": "init", "resources": {"requests": {"cpu": "10m"}}}],
    "containers": [{"name": "app", "resources": {"requests": {"cpu": "1", "memory": "63Mi", "a.example/b": "2"}}}]})");
  EXPECT_EQ(pod_status(*pod, {}, noon).at("allocatedResources"),
            parse_object(R"({"cpu": "1050m", "memory": "64Mi", "a.example/b": "2"})"));
  EXPECT_FALSE(pod_status(*make_pod(), {}, noon).contains("allocatedResources"));
}

TEST(allocated_requests, a_pending_resize_does_not_count) {
  const auto pod = make_pod(R"({"containers": [{"name": "app", "resources": {"requests": {"cpu": "4"}}}]})");
  pod_record record;
  record.containers["app"].resources = parse_object(R"({"requests": {"cpu": "1", "memory": "100M"}})");
  EXPECT_EQ(allocated_requests(*pod, record), parse_object(R"({"cpu": "1", "memory": "100M"})"));
}

} // namespace
} // namespace troupe::policies::node

#include "policies/kubelet/pod/placement.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

api::object_ptr small_node() {
  return api::object::make(
      parse_object(R"({"apiVersion":"v1","kind":"Node","metadata":{"name":"n","labels":{"disk":"ssd"}},
    "spec":{"taints":[{"key":"soft","effect":"NoSchedule"}]},
    "status":{"allocatable":{"cpu":"2","memory":"1Gi","pods":"4","example.com/gpu":"1"}}})"));
}

/// Why a pod of this spec does not stay beside one that has port 80 and one core.
std::string told(std::string_view spec, std::string_view status = "{}") {
  std::vector<api::object_ptr> others{make_pod(
      R"({"containers":[{"name":"a","ports":[{"containerPort":1,"hostPort":80}],"resources":{"requests":{"cpu":"1"}}}]})",
      R"({"name":"other","uid":"u2"})")};
  auto r = check_placement(make_pod(spec, "{}", status), small_node(), {others, {}}).obstacle;
  return r ? r->reason + ": " + r->message : "";
}

TEST(placement, a_pod_that_nobody_scheduled_must_fit) {
  EXPECT_EQ(told(R"({"containers":[{"name":"b"}]})"), "");
  EXPECT_EQ(told(R"({"containers":[{"name":"b","ports":[{"containerPort":2,"hostPort":80}]}]})"),
            "NodePorts: Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports");
  EXPECT_EQ(told(R"({"containers":[{"name":"b","resources":{"requests":{"cpu":"1500m"}}}]})"),
            "OutOfcpu: Node didn't have enough resource: cpu, requested: 1500, used: 1000, capacity: 2000");
  EXPECT_EQ(told(R"({"nodeSelector":{"disk":"hdd"},"containers":[{"name":"b"}]})"),
            "NodeAffinity: Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector");
}

TEST(placement, a_scheduled_pod_is_checked_too) {
  EXPECT_TRUE(told(R"({"containers":[{"name":"b","ports":[{"containerPort":2,"hostPort":80}]}]})",
                   R"({"conditions":[{"type":"PodScheduled","status":"True"}]})")
                  .starts_with("NodePorts: "));
  EXPECT_TRUE(told(R"({"nodeName":"other"})").starts_with("NodeName: "));
}

TEST(placement, an_extended_resource_counts_only_if_the_node_lists_it) {
  const auto requesting = [](const std::string& name) {
    return told(R"({"containers":[{"name":"b","resources":{"requests":{")" + name + R"(":"2"}}}]})");
  };
  EXPECT_TRUE(requesting("example.com/gpu").starts_with("OutOfexample.com/gpu: "));
  EXPECT_TRUE(requesting("hugepages-2Mi").starts_with("OutOfhugepages-2Mi: "));
  EXPECT_EQ(requesting("example.com/license"), "");
}

api::object_ptr pod_with_cpu(const std::string& cpu, int priority = 0, bool guaranteed = false) {
  const auto amounts = R"({"memory":"1Mi","cpu":")" + cpu + "\"}";
  return make_pod(R"({"priority":)" + std::to_string(priority) +
                  R"(,"containers":[{"name":"b","resources":{"requests":)" + amounts +
                  (guaranteed ? R"(,"limits":)" + amounts : "") + "}}]}");
}

TEST(placement, a_critical_pod_preempts_few_small_pods_of_a_low_class) {
  const auto small = pod_with_cpu("300m"), large = pod_with_cpu("700m"), guaranteed = pod_with_cpu("1", 0, true);
  const auto decide = [&](const std::string& cpu) {
    return check_placement(pod_with_cpu(cpu, 2'000'000'000), small_node(), {{guaranteed, large, small}, {}});
  };
  EXPECT_EQ(decide("200m").victims, std::vector{small});
  EXPECT_EQ(decide("500m").victims, std::vector{large});
  EXPECT_EQ(decide("1").victims, (std::vector{large, small}));
  EXPECT_EQ(decide("1200m").victims, (std::vector{guaranteed, small}));
  EXPECT_TRUE(decide("3").victims.empty());
  EXPECT_TRUE(decide("3").obstacle.value_or(refusal{}).message.ends_with("[(res: cpu, q: 1000), ]"));
}

} // namespace
} // namespace troupe::policies::node

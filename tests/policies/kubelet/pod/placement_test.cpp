#include "policies/kubelet/pod/placement.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

api::object_ptr small_node() {
  return api::object::make(
      parse_object(R"({"apiVersion":"v1","kind":"Node","metadata":{"name":"n","labels":{"disk":"ssd"}},
    "spec":{"taints":[{"key":"soft","effect":"NoSchedule"}]},
    "status":{"allocatable":{"cpu":"2","memory":"1Gi","pods":"2"}}})"));
}

/// Why a pod of this spec does not stay beside one that has port 80 and one core.
std::string told(std::string_view spec, std::string_view status = "{}") {
  std::vector<api::object_ptr> others{make_pod(
      R"({"containers":[{"name":"a","ports":[{"containerPort":1,"hostPort":80}],"resources":{"requests":{"cpu":"1"}}}]})",
      R"({"name":"other","uid":"u2"})")};
  auto r = misplaced(make_pod(spec, "{}", status), small_node(), others);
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

TEST(placement, the_scheduler_has_looked_already) {
  EXPECT_EQ(told(R"({"containers":[{"name":"b","ports":[{"containerPort":2,"hostPort":80}]}]})",
                 R"({"conditions":[{"type":"PodScheduled","status":"True"}]})"),
            "");
}

TEST(placement, a_bound_pod_must_fit_unless_it_was_admitted_before) {
  constexpr std::string_view large = R"({"containers":[{"name":"b","resources":{"requests":{"cpu":"1500m"}}}]})";
  const std::string bound = R"({"conditions":[{"type":"PodScheduled","status":"True"}])";
  EXPECT_TRUE(told(large, bound + "}").starts_with("OutOfcpu: "));
  EXPECT_EQ(told(large, bound + R"(,"startTime":"2026-11-22T12:00:00Z"})"), "");
}

} // namespace
} // namespace troupe::policies::node

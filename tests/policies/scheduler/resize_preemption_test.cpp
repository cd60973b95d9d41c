#include "policies/scheduler/preemption.hpp"
#include "tests/policies/scheduler/builders.hpp"

namespace troupe::policies::scheduling {
namespace {

/// A node with 4 CPUs, of which the pods "low" and "middle" have one each.
struct resize_preemption_test : testing::Test {
  void SetUp() override {
    all.put_node(node_object({}));
    all.put_pod(pod("low", requesting("1", "0", 1))->bound_to("n1"));
    all.put_pod(pod("middle", requesting("1", "0", 5))->bound_to("n1"));
  }
  /// Adds a pod that has one CPU and waits for more.
  pod_info grow(std::string_view name, std::string_view cpu, int priority) {
    const auto added = pod(name, requesting(cpu, "0", priority), R"({
      "conditions":[{"type":"PodResizePending","status":"True","reason":"Deferred"}],
      "containerStatuses":[{"name":"c","resources":{"requests":{"cpu":"1"}}}]})")
                           ->bound_to("n1");
    all.put_pod(added);
    return *added;
  }
  [[nodiscard]] std::string victims(const pod_info& growing) const {
    std::string out;
    for (const auto& victim : resize_victims(growing, all))
      out.append(victim->key.name).append(" ");
    return out;
  }
  cluster all;
};

TEST_F(resize_preemption_test, deletes_only_what_is_needed_and_enough) {
  EXPECT_EQ(victims(grow("p", "2", 9)), "");
  EXPECT_EQ(victims(grow("p", "3", 9)), "low ");
  EXPECT_EQ(victims(grow("p", "4", 9)), "middle low ");
  EXPECT_EQ(victims(grow("p", "4", 5)), "");
}

TEST_F(resize_preemption_test, ignores_resources_that_other_pods_only_wait_for) {
  grow("middle", "4", 5);
  EXPECT_EQ(victims(grow("p", "3", 9)), "low ");
}

TEST_F(resize_preemption_test, waits_for_terminating_pods) {
  auto middle = std::make_shared<pod_info>(*all.find_pod({"default", "middle"}));
  middle->deleting = true;
  all.put_pod(middle);
  EXPECT_EQ(victims(grow("p", "3", 9)), "");
}

TEST_F(resize_preemption_test, obeys_the_policies_of_pod_and_node) {
  auto never = grow("p", "3", 9);
  never.preempts = false;
  EXPECT_EQ(victims(never), "");
  all.put_node(node_object({.spec = R"({"podPreemptionPolicy":{"disableResizePreemption":["example.com/a"]}})"}));
  EXPECT_EQ(victims(grow("p", "3", 9)), "");
}

} // namespace
} // namespace troupe::policies::scheduling

#include "policies/diagnostics/why/statements.hpp"
#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

TEST(statements, owners_replicas_and_events_do_not_repeat_the_cause) {
  std::vector<reason> reasons{{"deployment/web", "MinimumReplicasUnavailable", "Too few.", planted},
                              {"deployment/web", "NotReady", "0 of 3 pods are ready", planted},
                              {"replicaset/web-1", "NotReady", "0 of 3 pods are ready", planted}};
  for (const auto* pod : {"pod/web-1-a", "pod/web-1-b"}) {
    reasons.push_back({pod, "ErrImagePull", "container c: rpc error: code = Unknown desc = denied", planted});
    reasons.push_back({pod, "Failed", "Failed to pull image \"x\": rpc error: code = Unknown desc = denied", planted});
  }
  reasons.push_back({"pod/web-1-c", "Failed", "Failed to pull image \"x\": disk full", planted});
  const auto groups = group_reasons(reasons);
  ASSERT_EQ(groups.size(), 3U);
  EXPECT_EQ(wording_of(*groups[0].first).sentence, "Failed to pull image \"x\": denied");
  EXPECT_THAT(groups[0].others, testing::ElementsAre("pod/web-1-b"));
  EXPECT_EQ(groups[1].first, &reasons.back());
  EXPECT_EQ(groups[2].first, &reasons[1]);
}

TEST(statements, a_cause_is_one_sentence) {
  reason found{"pod/p", "Evicted", "it logged \"A. B\". Memory is low.", planted};
  found.add_context("; it has x");
  EXPECT_EQ(wording_of(found).sentence, "it logged \"A. B\"");
  EXPECT_EQ(wording_of(found).context, "Memory is low; it has x");
}

TEST(statements, a_log_line_with_quotes_is_not_split) {
  const reason found{"pod/p", "Error", R"(container c exited after logging "msg="A. B""; it lacks x)", planted};
  EXPECT_EQ(wording_of(found).sentence, found.text);
}

TEST(statements, a_dead_node_is_one_problem_and_not_that_of_its_neighbor) {
  fake_api cluster;
  cluster.ready_node("n").ready_pod("p", "web", R"({"nodeName": "dead"})").add("Node", "dead", R"("status": {
    "conditions": [{"type": "Ready", "status": "Unknown", "reason": "NodeStatusUnknown"}]})");
  cluster.problems = R"({"reason": "NodeUnreachable", "subject": "nodes/dead", "ongoing": true},
    {"reason": "ShardDegraded", "subject": "store/0", "ongoing": true})";
  cluster.silent_node = "dead";
  EXPECT_TRUE(cluster.diagnose("node/n").healthy);
  EXPECT_EQ(cluster.diagnose("node/dead").reasons.at(1).seen.source, "the health report of n");
  EXPECT_THAT(cluster.diagnose("node/dead").unreadable, testing::Contains("the health of dead"));
  const auto all = cluster.complete([&](auto& notes) { return diagnose_namespace("", notes, cluster.now); }).value();
  EXPECT_THAT(diagnosis_text(all),
              testing::AllOf(testing::StartsWith("node/dead, shop/pod/p\n"), testing::HasSubstr("Problems found: 2."),
                             testing::HasSubstr("cluster: ShardDegraded"), testing::Not(testing::HasSubstr("node/n"))));
}

TEST(statements, a_lost_node_and_throttling_are_stated_once) {
  const std::vector<reason> lost{{"pod/p", "NodeNotReady", "the node n is not ready", planted},
                                 {"pod/p", "NodeNotReady", "Node is not ready", planted},
                                 {"pod/p", "Ready", "the condition Ready is False", planted}};
  EXPECT_EQ(group_reasons(lost).size(), 1U);
  std::vector<reason> slow{{"pod/p", "Unhealthy", "refused; container c is throttled by its CPU limit", planted},
                           {"pod/p", "CPUThrottled", "the CPU limit of 20m throttles container c in 99%", planted}};
  slow.back().detail = details::unrelated;
  EXPECT_EQ(group_reasons(slow).size(), 1U);
}

} // namespace
} // namespace troupe::policies::inspection

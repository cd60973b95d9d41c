#include "policies/diagnostics/why/observation.hpp"
#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

static_assert(!std::is_default_constructible_v<observation> && !std::is_default_constructible_v<reason>);

TEST(observation, a_cause_shows_its_event_and_time) {
  fake_api cluster;
  cluster.add("ConfigMap", "c").add("Event", "e", R"("type": "Warning", "reason": "SyncFailed", "message": "no",
    "count": 5, "source": {"component": "syncer"}, "involvedObject": {"uid": "c"},
    "lastTimestamp": "2026-01-01T11:58:00Z")");
  const auto result = cluster.diagnose("cm/c");
  EXPECT_THAT(diagnosis_text(result),
              testing::HasSubstr("Seen:  Event SyncFailed from syncer, 5 times, at 2026-01-01T11:58:00Z\n"));
  EXPECT_EQ(api::string_at(document(result.reasons.at(0)), {"evidence", "time"}), "2026-01-01T11:58:00Z");
}

TEST(observation, an_unknown_bad_condition_of_a_node_is_a_problem) {
  fake_api cluster;
  cluster.add("Node", "n", R"("status": {"conditions": [{"type": "Ready", "status": "True"}, {"type": "KernelDeadlock",
    "status": "True", "reason": "TaskHung", "lastTransitionTime": "2026-01-01T11:00:00Z"}]})");
  EXPECT_THAT(diagnosis_text(cluster.diagnose("node/n")),
              testing::HasSubstr("Seen:  the condition KernelDeadlock=True of node/n, at 2026-01-01T11:00:00Z\n"));
}

TEST(observation, a_degraded_pod_network_is_a_problem_of_its_ready_pods) {
  fake_api cluster;
  cluster.add("Node", "n", R"("status": {"conditions": [{"type": "Ready", "status": "True"},
    {"type": "PodNetworkDegraded", "status": "True", "reason": "HostFirewall", "message": "it rejects"}]})");
  cluster.ready_pod("p", "web", R"({"nodeName": "n"})");
  cluster.ready_pod("agent", "agent", R"({"nodeName": "n", "hostNetwork": true})");
  EXPECT_EQ(cluster.cause("pod/p"), "node/n HostFirewall: it rejects");
  EXPECT_EQ(cluster.cause("pod/agent"), "none");
}

TEST(observation, a_condition_that_mirrors_a_health_problem_is_not_repeated) {
  fake_api cluster;
  cluster.add("Node", "n", R"("status": {"conditions": [{"type": "Ready", "status": "True"},
    {"type": "BackupFailing", "status": "True", "message": "no bucket"}]})");
  cluster.problems = R"({"reason": "BackupDegraded", "subject": "nodes/n", "cause": "no bucket", "ongoing": true})";
  const auto all = cluster.complete([&](auto& notes) { return diagnose_namespace("", notes, cluster.now); }).value();
  ASSERT_EQ(all.found.problems.size(), 1U);
  EXPECT_EQ(all.found.problems[0].cause.code, "BackupDegraded");
  EXPECT_EQ(cluster.diagnose("node/n").reasons.size(), 1U);
}

TEST(observation, an_eviction_counts_before_the_containers_have_stopped) {
  fake_api cluster;
  cluster.ready_node("n").add("Pod", "p", R"("spec": {"nodeName": "n"}, "status": {"phase": "Running",
    "reason": "Evicted", "message": "too large", "conditions": [{"type": "Ready", "status": "True"}]})");
  EXPECT_EQ(cluster.cause("pod/p"), "pod/p Evicted: too large");
}

TEST(observation, a_note_has_no_fix) {
  const reason note{"pod/p", "LookupFailed", "", planted, "shop", {}, "Correct the name.", harmless};
  EXPECT_FALSE(document(note).contains("fix"));
  EXPECT_THAT(diagnosis_text(diagnosis{"pod/p", {note}}), testing::Not(testing::HasSubstr("Fix:")));
}

} // namespace
} // namespace troupe::policies::inspection

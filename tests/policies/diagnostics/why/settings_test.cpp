#include "policies/diagnostics/why/failure_rules.hpp"
#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

TEST(settings, a_missing_service_is_a_note_only_if_no_lookup_has_failed) {
  for (const bool is_recorded : {true, false}) {
    fake_api cluster;
    cluster.ready_pod("p", "web", R"({"containers": [{"env": [{"name": "URL", "value": "http://jaeger"}]}]})");
    if (is_recorded) cluster.failures = api::parse_or_empty(R"({"p": {"checked": ["failed DNS lookups"]}})");
    EXPECT_THAT(fake_api::describe(cluster.diagnose("pod/p").reasons),
                testing::HasSubstr(is_recorded ? "none" : "NotFound"));
  }
}

TEST(settings, cluster_dns_needs_endpoints_only_for_a_node_without_a_server) {
  for (const bool lacks_server : {false, true}) {
    fake_api cluster;
    cluster.add("Service", "kube-system/kube-dns", R"("spec": {"type": "ClusterIP"})");
    cluster.add("Node", "hollow", R"("metadata": {"labels": {"troupe.dev/hollow": "true"}})");
    cluster.add("Node", "own", R"("metadata": {"annotations": {"troupe.dev/dns-port": "6353"}})");
    cluster.add("Node", "old", R"("status": {"nodeInfo": {"kubeletVersion": "v1.36.0+troupe-0.1.0"}})");
    if (lacks_server) cluster.ready_node("bare");
    const auto found = cluster.complete(
        [&](auto& notes) { return diagnose_object("service/kube-dns", "kube-system", notes, cluster.now); });
    EXPECT_THAT(fake_api::describe(found.value().reasons), testing::HasSubstr(lacks_server ? "node/bare" : "none"));
  }
}

TEST(settings, a_static_volume_that_does_not_match_is_the_cause_and_not_its_class) {
  fake_api cluster;
  cluster.add("PersistentVolume", "v", R"("spec": {"storageClassName": "manual", "capacity": {"storage": "2G"}})");
  cluster.add("PersistentVolumeClaim", "c", R"("status": {"phase": "Pending"},
    "spec": {"storageClassName": "manual", "resources": {"requests": {"storage": "2Gi"}}})");
  EXPECT_THAT(fake_api::describe(cluster.diagnose("pvc/c").reasons),
              testing::ContainsRegex("no PersistentVolume of its class matches.*too little capacity"));
}

TEST(settings, an_alias_is_not_suggested_as_its_own_target) {
  fake_api cluster;
  cluster.add("Service", "db", R"("spec": {"type": "ExternalName", "externalName": "db.prod.svc.cluster.local"})");
  EXPECT_THAT(cluster.cause("service/db"), testing::EndsWith("does not exist in the namespace prod"));
}

TEST(settings, a_rejected_pod_names_the_limit_range) {
  fake_api cluster;
  cluster.add("LimitRange", "l", R"("spec": {"limits": [{"default": {"memory": "32Mi"}}]})");
  cluster.add("Deployment", "d", R"("status": {"conditions": [
    {"type": "ReplicaFailure", "status": "True", "reason": "FailedCreate", "message": "above the limit"}]})");
  EXPECT_THAT(fake_api::describe(cluster.diagnose("deployment/d").reasons),
              testing::ContainsRegex("limitrange/l.*memory:32Mi"));
}

TEST(settings, reports_settings_that_cause_no_event) {
  fake_api cluster;
  cluster.add("Job", "j", R"("spec": {"parallelism": 0})");
  cluster.add("Ingress", "i", R"("spec": {"rules": [{"http": {"paths": [{"path": "/*", "pathType": "Prefix"}]}}]})");
  EXPECT_THAT(cluster.cause("job/j"), testing::HasSubstr("NoParallelism"));
  EXPECT_THAT(diagnosis_text(cluster.diagnose("ingress/i")), testing::HasSubstr("LiteralPath"));
}

TEST(settings, unready_peers_need_published_addresses) {
  fake_api cluster;
  cluster.add("Service", "peers", R"("spec": {"clusterIP": "None", "selector": {"a": "b"}})");
  cluster.add("Pod", "p", R"("metadata": {"labels": {"a": "b"}}, "spec": {"subdomain": "peers"})");
  const auto pod = cluster.evidence_of("pod/p").object;
  failure_history history;
  history.failures.push_back({pod_failures::failure_kind::lookup, "p.peers.shop.svc", "NXDOMAIN", 5});
  const auto found = cluster.complete([&](auto& notes) { return explain_failures(pod, history, notes, cluster.now); });
  EXPECT_THAT(api::json::serialize(found), testing::HasSubstr("lacks publishNotReadyAddresses"));
}

TEST(settings, a_write_to_another_key_is_not_a_change) {
  for (const std::string key : {"old", "new"}) {
    fake_api cluster;
    cluster.ready_node("n").add("ConfigMap", "c", R"("metadata": {"managedFields": [
      {"time": "2026-01-01T09:00:00Z", "fieldsV1": {"f:data": {"f:old": {}}}},
      {"time": "2026-01-01T11:00:00Z", "fieldsV1": {"f:data": {"f:new": {}}}}]})");
    cluster.add("Pod", "p",
                std::string(R"(
      "status": {"containerStatuses": [{"state": {"running": {"startedAt": "2026-01-01T10:00:00Z"}}}]},
      "spec": {"nodeName": "n", "containers": [{"env": [{"valueFrom": {"configMapKeyRef": {"name": "c",
      "key": ")")
                    .append(key)
                    .append(R"("}}}]}]})"));
    EXPECT_EQ(std::ranges::count(cluster.diagnose("pod/p").reasons, "ConfigChanged", &reason::code) > 0, key == "new");
  }
}

TEST(settings, a_probe_timeout_names_a_low_cpu_limit) {
  fake_api cluster;
  cluster.ready_node("n").add("Pod", "p", R"("spec": {"nodeName": "n",
    "containers": [{"resources": {"limits": {"cpu": "2m"}}}]})");
  cluster.add("Event", "e", R"("involvedObject": {"uid": "p"}, "type": "Warning",
    "reason": "Unhealthy", "message": "timed out")");
  EXPECT_THAT(diagnosis_text(cluster.diagnose("pod/p")), testing::HasSubstr("CPU limit of only 2m"));
}

TEST(settings, ready_pods_wait_for_min_ready_seconds) {
  fake_api cluster;
  cluster.add("Deployment", "d", R"("spec": {"minReadySeconds": 30000}, "status": {"readyReplicas": 1,
    "conditions": [{"type": "Available", "status": "False", "reason": "MinimumReplicasUnavailable",
    "message": "Too few."}]})");
  EXPECT_THAT(diagnosis_text(cluster.diagnose("deploy/d")),
              testing::AllOf(testing::HasSubstr("few\nInfo:  it has"), testing::HasSubstr("lower minReadySeconds")));
}

} // namespace
} // namespace troupe::policies::inspection

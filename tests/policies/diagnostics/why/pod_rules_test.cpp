#include "policies/framework/events/event_correlator.hpp"
#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

std::string restarted(int count, std::string_view finished, std::string_view why = "Error") {
  return fmt::format(R"("status": {{"conditions": [{{"type": "Ready", "status": "True"}}], "containerStatuses": [
    {{"name": "app", "ready": true, "restartCount": {}, "state": {{"running": {{}}}}, "lastState": {{"terminated":
    {{"exitCode": 137, "reason": "{}", "startedAt": "2026-01-01T11:50:00Z", "finishedAt": "2026-01-01T{}:00Z"}}}}}}]}})",
                     count, why, finished);
}

std::string probe_event(std::string_view code, std::string_view message, std::string_view time) {
  return fmt::format(R"("reason": "{}", "message": "{}", "lastTimestamp": "2026-01-01T{}:00Z",
    "involvedObject": {{"uid": "p", "fieldPath": "spec.containers{{app}}"}})",
                     code, message, time);
}

TEST(pod_rules, recent_restarts_of_a_ready_pod_are_a_problem) {
  fake_api api;
  api.add("Pod", "flaps", restarted(3, "11:58")).add("Pod", "recovered", restarted(3, "11:40"));
  api.add("Pod", "rebooted", restarted(1, "11:58")).add("Pod", "oom", restarted(1, "11:58", "OOMKilled"));
  EXPECT_EQ(api.cause("pod/flaps"),
            "pod/flaps Restarting: container app has a restart count of 3; it exited with 137 (Error)");
  EXPECT_EQ(why(api.evidence_of("pod/flaps"), api.now).at(0).log, (log_source{"app", true}));
  EXPECT_EQ(api.cause("pod/recovered"), "none");
  EXPECT_EQ(api.cause("pod/rebooted"), "none");
  EXPECT_THAT(api.cause("pod/oom"), testing::HasSubstr("OOMKilled"));
}

TEST(pod_rules, an_unhealthy_device_of_a_ready_pod_is_a_problem) {
  fake_api api;
  api.add("Pod", "p", R"("status": {"conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": [
    {"name": "app", "ready": true, "allocatedResourcesStatus": [{"name": "claim:gpu", "resources": [
    {"resourceID": "a", "health": "Unknown"}, {"resourceID": "b", "health": "Unhealthy", "message": "hot"}]}]}]})");
  EXPECT_EQ(api.cause("pod/p"), "pod/p DeviceUnhealthy: its device b (claim:gpu) is unhealthy: hot");
}

TEST(pod_rules, a_denied_token_explains_a_failed_pull) {
  fake_api api;
  api.add("Node", "n", R"("status": {"conditions": [{"type": "Ready", "status": "True"}]})");
  api.add("Pod", "p", R"("spec": {"nodeName": "n"}, "status": {"initContainerStatuses": [
    {"name": "app", "state": {"waiting": {"reason": "ImagePullBackOff"}}}]})");
  api.add("Event", "a", R"("type": "Warning", )" + probe_event("FailedToRetrieveImagePullToken", "denied", "11:58"));
  api.add("Event", "b", R"("type": "Warning", )" + probe_event("Failed", "Failed to pull image", "11:59"));
  EXPECT_EQ(api.cause("pod/p"), "pod/p FailedToRetrieveImagePullToken: denied");
}

TEST(pod_rules, an_expired_pod_certificate_is_a_problem_until_it_is_refreshed) {
  fake_api api;
  api.add("Pod", "p", restarted(1, "11:00"));
  api.add("Event", "a", R"("type": "Warning", )" + probe_event("CertificateExpired", "expired", "11:55"));
  // A fake_api caches its reads, so the first diagnosis uses a copy.
  EXPECT_EQ(fake_api(api).cause("pod/p"), "pod/p CertificateExpired: expired");
  api.add("Event", "b", R"("type": "Normal", )" + probe_event("CertificateRefreshed", "current", "11:56"));
  EXPECT_EQ(api.cause("pod/p"), "none");
}

TEST(pod_rules, an_exit_names_the_setting_that_caused_it) {
  constexpr auto spec = R"("spec": {"containers": [{"name": "app", "resources": {"limits": {"memory": "32Mi"}},
    "volumeMounts": [{"name": "config", "mountPath": "/app"}]}]}, )";
  fake_api api;
  api.add("Pod", "oom", spec + restarted(1, "11:58", "OOMKilled"));
  api.add("Pod", "hidden",
          spec + restarted(2, "11:58", R"(StartError", "message": "exec: \"/app/run\": no such file)"));
  EXPECT_THAT(api.cause("pod/oom"), testing::EndsWith("its memory limit is 32Mi"));
  EXPECT_THAT(api.cause("pod/hidden"), testing::EndsWith("the volume config hides the image's files in /app"));
}

TEST(pod_rules, a_bad_working_directory_is_not_blamed_on_the_command) {
  const auto detail_of = [](const std::string& message) {
    fake_api api;
    api.add("Pod", "p",
            R"("spec": {"containers": [{"name": "app", "workingDir": "/data/a/b",
      "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]}, )" +
                restarted(2, "11:58", R"(StartError", "message": ")" + message));
    return std::string(why(api.evidence_of("pod/p"), api.now).at(0).detail);
  };
  for (const auto* message :
       {"chdir to `/data/a/b`: Not a directory", "chdir `/data/a/b`: Not a directory", "chdir: Permission denied",
        R"(chdir to cwd (\"/data/a/b\") set in config.json failed: permission denied)",
        "error during container init: mkdir /data/a: read-only file system", "Cwd must be an absolute path"})
    EXPECT_EQ(detail_of(message), details::wrong_working_dir) << message;
  EXPECT_EQ(detail_of(R"(exec: \"/chdir\": stat /chdir: no such file or directory)"), details::wrong_command);
}

TEST(pod_rules, repeated_evictions_are_a_problem_of_a_ready_workload) {
  for (const auto& [evictions, code] : {std::pair{1, "none"}, {2, "Evicted"}}) {
    fake_api api;
    api.add("ReplicaSet", "r", R"("spec": {"replicas": 1}, "status": {"readyReplicas": 1})");
    for (int i = 0; i < evictions; ++i)
      api.add("Pod", std::to_string(i), R"("metadata": {"ownerReferences": [{"uid": "r", "controller": true}]},
        "spec": {"nodeName": "n"}, "status": {"phase": "Failed", "reason": "Evicted", "startTime": "2026-01-01T11:58:00Z"})");
    api.forbidden = {"nodes"};
    EXPECT_THAT(api.cause("replicaset/r"), testing::HasSubstr(code));
  }
}

TEST(pod_rules, a_probe_is_the_cause_only_if_it_ended_the_last_run) {
  for (const auto& [time, code] : {std::pair{"11:57", "KilledByProbe: container app: Liveness probe failed: 500"},
                                   std::pair{"11:30", "Restarting"}}) {
    fake_api api;
    api.add("Pod", "p", restarted(2, "11:58"));
    api.add("Event", "a", probe_event("Unhealthy", "Liveness probe failed: 500", time));
    api.add("Event", "b", probe_event("Killing", "Container app failed liveness probe, will be restarted", time));
    EXPECT_THAT(api.cause("pod/p"), testing::HasSubstr(code));
  }
}

TEST(pod_rules, a_node_that_may_not_be_read_is_not_reported_as_gone) {
  fake_api api;
  api.forbidden = {"nodes"};
  api.ready_pod("p", "web", R"({"nodeName": "n"})");
  EXPECT_EQ(api.cause("pod/p"), "none");
  EXPECT_THAT(api.evidence_of("pod/p").unreadable, testing::ElementsAre("nodes"));
}

TEST(pod_rules, the_rate_limit_of_events_does_not_hide_a_kill_by_a_probe) {
  node::event_correlator events;
  node::event report;
  const auto now = fake_api().now;
  report.reason = "Unhealthy";
  while (events.observe(report, now)) {
  }
  report.reason = "Killing";
  EXPECT_TRUE(events.observe(report, now));
}

TEST(pod_rules, crashes_at_the_start_are_over_when_the_container_has_run_much_longer) {
  for (const auto& [started, code] : {std::pair{"56:58", "none"}, {"53:00", "Restarting"}}) {
    fake_api api;
    api.add("Pod", "p",
            fmt::format(R"("status": {{"conditions": [{{"type": "Ready", "status": "True"}}],
      "containerStatuses": [{{"ready": true, "restartCount": 3, "state": {{"running": {{"startedAt": "{0}57:30Z"}}}},
      "lastState": {{"terminated": {{"exitCode": 1, "startedAt": "{0}{1}Z", "finishedAt": "{0}57:00Z"}}}}}}]}})",
                        "2026-01-01T11:", started));
    EXPECT_THAT(api.cause("pod/p"), testing::HasSubstr(code));
  }
}

TEST(pod_rules, reports_a_hanging_post_start_hook) {
  fake_api api;
  api.ready_node("n").add("Pod", "p", R"("spec": {"nodeName": "n",
    "containers": [{"lifecycle": {"postStart": {"exec": {}}}}]}, "status": {"startTime": "2026-01-01T11:00:00Z",
    "containerStatuses": [{"state": {"waiting": {"reason": "ContainerCreating"}}}]})");
  auto started = api;
  EXPECT_THAT(api.cause("pod/p"), testing::HasSubstr("ContainerCreating"));
  started.add("Event", "e", R"("reason": "Started", "involvedObject": {"uid": "p", "fieldPath": "spec.containers{}"},
    "lastTimestamp": "2026-01-01T11:00:00Z")");
  EXPECT_THAT(started.cause("pod/p"), testing::HasSubstr("PostStartHookRunning"));
}

TEST(pod_rules, containers_may_finish_at_different_times) {
  fake_api api;
  api.ready_node("n").add("Pod", "p", R"("spec": {"nodeName": "n", "restartPolicy": "Never"}, "status": {
    "conditions": [{"type": "ContainersReady", "status": "False"}], "containerStatuses": [
    {"state": {"terminated": {"reason": "Completed"}}}, {"ready": true, "state": {"running": {}}}]})");
  EXPECT_EQ(api.cause("pod/p"), "none");
}

TEST(pod_rules, a_long_message_keeps_its_end) {
  fake_api api;
  api.ready_node("n").add("Pod", "p",
                          R"("spec": {"nodeName": "n"}, "status": {"containerStatuses": [
    {"state": {"terminated": {"exitCode": 1, "message": ")" +
                              std::string(900, 'x') + R"( no memory"}}}]})");
  EXPECT_THAT(api.cause("pod/p"), testing::AllOf(testing::HasSubstr("[...]"), testing::HasSubstr("no memory")));
}

} // namespace
} // namespace troupe::policies::inspection

#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

using testing::HasSubstr;

void add_wrong_target_port(fake_api& api) {
  api.listeners["a"] = api::json::array(1, "0.0.0.0:8080");
  api.ready_node("n").ready_pod("a", "web", R"({"nodeName": "n"})").add("Namespace", "shop");
  api.add("Service", "web", R"("spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]})");
}

TEST(diagnosis, a_check_without_its_data_is_listed_as_not_checked) {
  fake_api admin, tenant, other_runtime;
  for (auto* each : {&admin, &tenant, &other_runtime})
    add_wrong_target_port(*each);
  tenant.forbidden_topics = {node_query::topic::listeners, node_query::topic::health};
  other_runtime.listeners.clear();
  EXPECT_THAT(diagnosis_text(admin.diagnose("svc/web")), HasSubstr("Cause: service/web: NotListening"));
  EXPECT_THAT(admin.diagnose("svc/web").scope.checked, HasSubstr("listening TCP ports"));
  for (auto* each : {&tenant, &other_runtime}) {
    EXPECT_THAT(each->diagnose("svc/web").scope.checked, testing::Not(HasSubstr("listening TCP ports")));
    EXPECT_THAT(each->diagnose("svc/web").scope.not_checked, HasSubstr("listening TCP ports"));
  }
  EXPECT_FALSE(tenant.diagnose("svc/web").healthy);
  EXPECT_THAT(tenant.diagnose("svc/web").scope.not_checked, HasSubstr("health problems"));
}

TEST(diagnosis, an_active_fault_is_the_cause_and_other_health_problems_are_notices) {
  fake_api api;
  add_wrong_target_port(api);
  api.ready_pod("bystander", "other");
  api.problems = R"({"reason": "FaultInjected", "subject": "pods/shop/a", "cause": "pause", "ongoing": true},
    {"reason": "BackupDegraded", "ongoing": true}, {"reason": "ActorCrashed"})";
  EXPECT_EQ(fake_api::describe(api.diagnose("svc/web").reasons), "pod/a FaultInjected: pause");
  EXPECT_TRUE(api.diagnose("pod/bystander").healthy);
  EXPECT_THAT(diagnosis_text(api.diagnose("pod/bystander")), HasSubstr("Note:  node/n: BackupDegraded"));
  const auto all = api.complete([&](auto& notes) { return diagnose_namespace("shop", notes, api.now); }).value();
  EXPECT_EQ(all.found.problems.size(), 3U);
  EXPECT_THAT(diagnosis_text(all), testing::Not(HasSubstr("past incident")));
  const auto cluster = api.complete([&](auto& notes) { return diagnose_namespace("", notes, api.now); }).value();
  EXPECT_THAT(diagnosis_text(cluster), HasSubstr("ActorCrashed: past incident"));
}

TEST(diagnosis, the_log_belongs_to_the_root_cause) {
  fake_api api;
  api.ready_node("n").add("Pod", "p", R"("spec": {"nodeName": "n"},
    "status": {"containerStatuses": [{"name": "app", "state": {"terminated": {"exitCode": 1}}}]})");
  EXPECT_THAT(api.diagnose("pod/p").log.lines, testing::ElementsAre("log of app"));
}

TEST(diagnosis, blank_lines_do_not_displace_the_end_of_a_log) {
  fake_api api;
  api.log = "2026-01-01T00:00:00Z panic\n";
  for (int i = 0; i < 20; ++i)
    api.log += "2026-01-01T00:00:00Z  \n";
  api.ready_node("n").add("Pod", "p", R"("spec": {"nodeName": "n"},
    "status": {"containerStatuses": [{"name": "app", "state": {"terminated": {"exitCode": 1}}}]})");
  EXPECT_THAT(api.diagnose("pod/p").log.lines, testing::ElementsAre("panic"));
}

TEST(diagnosis, a_log_loses_its_colors_and_shows_other_escape_sequences) {
  fake_api api;
  api.log = "2026-01-01T00:00:00Z \x1b[1;31mpanic\x1b[m \x1b[2J\x1b[";
  api.ready_node("n").add("Pod", "p", R"("spec": {"nodeName": "n"},
    "status": {"containerStatuses": [{"name": "app", "state": {"terminated": {"exitCode": 1}}}]})");
  EXPECT_THAT(api.diagnose("pod/p").log.lines, testing::ElementsAre("panic ^[[2J^[["));
}

TEST(diagnosis, a_message_that_quotes_a_log_has_no_color_codes) {
  fake_api api;
  api.log = "2026-01-01T00:00:00Z \x1b[31mopen /data:\x1b[0m read-only file system";
  api.ready_node("n").add("Pod", "p", R"("spec": {"nodeName": "n", "containers": [{"name": "app"}]},
    "status": {"containerStatuses": [{"name": "app", "state": {"terminated": {"exitCode": 1,
    "message": "\u001b[31mgave up\u001b[0m"}}}]})");
  const auto result = api.diagnose("pod/p");
  EXPECT_THAT(api::json::serialize(document(result)), testing::Not(HasSubstr("[31m")));
  EXPECT_THAT(diagnosis_text(result), testing::Not(HasSubstr("[31m")));
  EXPECT_THAT(diagnosis_text(result), HasSubstr("open /data: read-only file system"));
}

TEST(diagnosis, a_state_that_may_be_intended_is_a_notice) {
  fake_api api;
  api.add("CronJob", "a", R"("spec": {"suspend": true})").add("Job", "b", R"("spec": {"suspend": true})");
  api.add("DaemonSet", "c").add("Deployment", "d", R"("spec": {"replicas": 0})");
  for (const auto* object : {"cronjob/a", "job/b", "ds/c", "deploy/d"}) {
    EXPECT_TRUE(api.diagnose(object).healthy) << object;
    EXPECT_THAT(diagnosis_text(api.diagnose(object)), testing::StartsWith("Note:"));
  }
}

TEST(diagnosis, a_failing_autoscaler_concerns_only_its_target) {
  fake_api api;
  for (const auto* name : {"a", "b"})
    api.add("Deployment", name, R"("status": {"readyReplicas": 1, "updatedReplicas": 1})");
  api.add("HorizontalPodAutoscaler", "h", R"("spec": {"scaleTargetRef": {"kind": "Deployment", "name": "a"}},
    "status": {"conditions": [{"type": "ScalingActive", "status": "False", "reason": "AmbiguousSelector"}]})");
  EXPECT_FALSE(api.diagnose("deploy/a").healthy);
  EXPECT_TRUE(api.diagnose("deploy/b").healthy);
}

TEST(diagnosis, the_whole_report_is_escaped) {
  inspection::diagnosis result;
  result.summary = "a\x1b[2J";
  EXPECT_THAT(diagnosis_text(result), HasSubstr("a^[[2J"));
}

} // namespace
} // namespace troupe::policies::inspection

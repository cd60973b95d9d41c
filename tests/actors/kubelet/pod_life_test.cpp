#include "policies/kubelet/images/image_pull.hpp"
#include "tests/actors/kubelet/world.hpp"

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::Test;

struct pod_life : world {};

TEST_F(pod_life, a_pod_becomes_running_and_ready_with_one_status_write) {
  start();
  create_pod();
  EXPECT_EQ(phase(), "Running");
  EXPECT_EQ(condition("Ready"), "True");
  EXPECT_EQ(condition("PodReadyToStartContainers"), "True");
  EXPECT_EQ(cluster.count(apiserver::verb::patch, "pods", "status"), 1);
  auto& s = pod()->status();
  EXPECT_EQ(api::string_at(s, {"podIP"}), "10.1.0.1");
  EXPECT_EQ(api::string_at(s, {"hostIP"}), "192.0.2.1");
  EXPECT_EQ(api::string_at(s, {"qosClass"}), "BestEffort");
  EXPECT_EQ(api::string_at(status_of(), {"containerID"}), "troupe://c2");
  EXPECT_EQ(events(), (std::vector<std::string>{"Pulled: " + policies::node::present_text("busybox"),
                                                "Created: Container created", "Started: Container started"}));
}

TEST_F(pod_life, the_status_is_reported_again_after_a_restore_of_an_older_version) {
  start();
  create_pod();
  const auto running = pod();
  auto pending = running->body();
  pending["status"] = api::json::object{{"phase", "Pending"}};
  const auto restored = api::object::make(std::move(pending), running->revision() - 1);
  cluster.objects["pods/" + running->key().text()] = restored;
  cluster.tell("pods", running, restored);
  advance(3s);
  EXPECT_EQ(phase(), "Running");
  EXPECT_EQ(condition("Ready"), "True");
  EXPECT_EQ(api::string_at(status_of(), {"containerID"}), "troupe://c2") << "the container was not restarted";
}

TEST_F(pod_life, a_status_write_that_fails_is_repeated) {
  start();
  cluster.fail_next = 4;
  create_pod();
  EXPECT_EQ(phase(), "Pending");
  advance(5s);
  EXPECT_EQ(phase(), "Running");
}

TEST_F(pod_life, the_end_of_a_pod_is_told_again_until_the_api_takes_it) {
  start();
  for (int failures : {1, 2, 3}) {
    create_pod();
    cluster.fail_next = failures;
    delete_pod("web");
    advance(60s);
    EXPECT_EQ(phase(), "gone") << "after " << failures << " calls that failed";
  }
}

TEST_F(pod_life, a_crashing_container_restarts_with_growing_pauses) {
  start();
  create_pod();
  rt.end(*rt.find("app"), 1);
  run();
  EXPECT_EQ(api::int_at(status_of(), {"restartCount"}), 1) << "the first restart comes at once";
  rt.end(*rt.find("app"), 1);
  run();
  EXPECT_EQ(api::string_at(status_of(), {"state", "waiting", "reason"}), "CrashLoopBackOff");
  EXPECT_EQ(api::string_at(status_of(), {"state", "waiting", "message"}),
            "back-off 10s restarting failed container=app pod=web_default(u-web)");
  EXPECT_EQ(api::int_at(status_of(), {"lastState", "terminated", "exitCode"}), 1);
  EXPECT_EQ(phase(), "Running");
  EXPECT_EQ(condition("Ready"), "False");
  EXPECT_TRUE(saw_event("BackOff: Back-off restarting failed container app in pod web_default(u-web)"));
  advance(9s);
  EXPECT_EQ(rt.count("start"), 2);
  advance(2s);
  EXPECT_EQ(rt.count("start"), 3);
  rt.end(*rt.find("app"), 1);
  run();
  EXPECT_EQ(api::string_at(status_of(), {"state", "waiting", "message"}),
            "back-off 20s restarting failed container=app pod=web_default(u-web)");
  EXPECT_EQ(rt.containers.size(), 2u) << "one dead run is kept beside the newest";
}

TEST_F(pod_life, a_wall_clock_that_jumps_makes_no_pause_longer) {
  auto error = std::make_shared<api::duration>();
  environment::config wrong;
  wrong.threads = false;
  wrong.wall_clock = [right = rt.env, error] { return right->now() + *error; };
  env = std::make_shared<environment>(std::move(wrong));
  start();
  create_pod();
  *error = -1min;
  rt.end(*rt.find("app"), 1);
  run();
  EXPECT_EQ(rt.count("start"), 2) << "it ended in the future: the first restart comes at once all the same";
  *error = 1h;
  rt.end(*rt.find("app"), 1);
  run();
  EXPECT_EQ(rt.count("start"), 3) << "it ended long ago";
  *error = {};
  rt.end(*rt.find("app"), 1);
  run();
  *error = -1h;
  advance(21s);
  EXPECT_EQ(rt.count("start"), 4) << "the pause was under way";
}

TEST_F(pod_life, a_container_that_ended_well_is_not_restarted_on_failure_and_the_pod_succeeds) {
  start();
  create_pod(R"({"restartPolicy":"OnFailure"})");
  rt.end(*rt.find("app"), 0);
  run();
  EXPECT_EQ(phase(), "Succeeded");
  EXPECT_EQ(api::string_at(status_of(), {"state", "terminated", "reason"}), "Completed");
  EXPECT_EQ(rt.count("stop-sandbox"), 1);
  advance(60s);
  EXPECT_EQ(rt.count("run"), 1) << "a pod that is done gets no new sandbox";
}

TEST_F(pod_life, a_failed_container_under_never_fails_the_pod) {
  start();
  create_pod(R"({"restartPolicy":"Never"})");
  rt.end(*rt.find("app"), 3);
  run();
  EXPECT_EQ(phase(), "Failed");
  EXPECT_EQ(api::int_at(status_of(), {"state", "terminated", "exitCode"}), 3);
}

TEST_F(pod_life, a_deleted_pod_is_stopped_gracefully_and_removed_from_the_api) {
  start();
  create_pod();
  delete_pod("web", 7);
  EXPECT_EQ(phase(), "gone");
  EXPECT_TRUE(saw_event("Killing: Stopping container app"));
  EXPECT_EQ(rt.count("stop app 7"), 1);
  EXPECT_TRUE(rt.sandboxes.empty());
  EXPECT_EQ(rt.count("remove-files /pods/u-web"), 1);
  auto& last = cluster.calls.back();
  EXPECT_EQ(last.what, apiserver::verb::remove);
  EXPECT_NE(last.body.find(R"("gracePeriodSeconds":0)"), std::string::npos);
  EXPECT_NE(last.body.find(R"("uid":"u-web")"), std::string::npos);
}

TEST_F(pod_life, a_stubborn_container_is_killed_when_its_grace_is_over) {
  start();
  rt.stubborn = {"app"};
  create_pod();
  delete_pod("web", 5);
  advance(4s);
  EXPECT_EQ(phase(), "Running");
  advance(2s);
  EXPECT_EQ(phase(), "gone");
}

TEST_F(pod_life, a_second_deletion_with_less_grace_shortens_the_first) {
  start();
  rt.stubborn = {"app"};
  create_pod();
  delete_pod("web", 300);
  advance(1s);
  delete_pod("web", 0);
  advance(1s);
  EXPECT_EQ(phase(), "gone");
}

TEST_F(pod_life, a_pod_that_vanished_from_the_api_is_killed) {
  start();
  create_pod();
  cluster.remove("pods", {"default", "web"});
  run();
  EXPECT_TRUE(rt.sandboxes.empty());
  EXPECT_EQ(cluster.count(apiserver::verb::remove, "pods"), 0);
}

TEST_F(pod_life, a_pod_that_asks_for_what_the_node_does_not_give_fails_and_nothing_of_it_starts) {
  start();
  create_pod(R"({"securityContext":{"sysctls":[{"name":"kernel.msgmax","value":"1"}]}})");
  EXPECT_EQ(phase(), "Failed");
  EXPECT_EQ(api::string_at(pod()->status(), {"reason"}), "SysctlForbidden");
  EXPECT_EQ(api::string_at(pod()->status(), {"message"}),
            "Pod was rejected: forbidden sysctl: \"kernel.msgmax\" not allowlisted");
  EXPECT_FALSE(pod()->status().contains("containerStatuses")) << "kubectl would show them and not the reason";
  EXPECT_TRUE(saw_event("SysctlForbidden: forbidden sysctl: \"kernel.msgmax\" not allowlisted"));
  EXPECT_EQ(rt.count("run"), 0);
  delete_pod("web");
  EXPECT_EQ(phase(), "gone");
}

TEST_F(pod_life, a_pod_that_nobody_scheduled_fails_where_its_port_is_taken) {
  constexpr std::string_view web = R"({"containers":[{"name":"app","image":"busybox","imagePullPolicy":"IfNotPresent",
    "ports":[{"containerPort":80,"hostPort":80}]}]})";
  start();
  create_pod(web, "first");
  create_pod(web, "second");
  EXPECT_EQ(phase("first"), "Running");
  EXPECT_EQ(phase("second"), "Failed");
  EXPECT_EQ(api::string_at(pod("second")->status(), {"reason"}), "NodePorts");
  delete_pod("first", 0);
  advance(1s);
  create_pod(web, "third");
  EXPECT_EQ(phase("third"), "Running");
}

TEST_F(pod_life, running_containers_get_other_limits) {
  start();
  create_pod(R"({"containers":[{"name":"app","image":"busybox","imagePullPolicy":"IfNotPresent",
    "resources":{"limits":{"cpu":"100m"},"requests":{"cpu":"100m"}}}]})");
  auto given = [&](std::string_view list) { return api::string_at(status_of(), {"resources", list, "cpu"}); };
  EXPECT_EQ(given("limits"), "100m");
  change_pod("web", [](api::json::object& body) {
    auto& c = body["spec"].at("containers").as_array().at(0).as_object();
    c["resources"] = api::json::parse(R"({"limits":{"cpu":"200m"},"requests":{"cpu":"100m"}})");
  });
  EXPECT_EQ(rt.count("resize app 20000"), 1);
  EXPECT_EQ(given("limits"), "200m");
  EXPECT_EQ(api::int_at(status_of(), {"restartCount"}), 0);
  change_pod("web", [](api::json::object& body) {
    auto& c = body["spec"].at("containers").as_array().at(0).as_object();
    c["resources"] = api::json::parse(R"({"limits":{"cpu":"300m"},"requests":{"cpu":"100m"}})");
    c["resizePolicy"] = api::json::parse(R"([{"resourceName":"cpu","restartPolicy":"RestartContainer"}])");
  });
  advance(30s);
  EXPECT_EQ(given("limits"), "300m");
  EXPECT_EQ(api::int_at(status_of(), {"restartCount"}), 1);
}

TEST_F(pod_life, pod_level_resources_are_resized_in_place) {
  start();
  create_pod(R"({"resources":{"limits":{"cpu":"100m"},"requests":{"cpu":"100m"}}})");
  change_pod("web", [](api::json::object& body) {
    api::set_at(body, {"spec", "resources", "limits", "cpu"}, "200m");
  });
  EXPECT_EQ(rt.count("resize app 20000"), 1);
  EXPECT_EQ(api::int_at(status_of(), {"restartCount"}), 0);
}

TEST_F(pod_life, a_pod_waits_for_more_than_its_node_has_left) {
  start();
  create_pod(R"({"containers":[{"name":"app","image":"busybox","resources":{"requests":{"cpu":"1"}}}]})");
  create_pod(R"({"containers":[{"name":"app","image":"busybox","resources":{"requests":{"cpu":"500m"}}}]})", "other");
  std::int64_t generation = 1;
  auto ask = [&](const std::string& cores) {
    change_pod("web", [&](api::json::object& body) {
      api::set_at(body, {"metadata", "generation"}, ++generation);
      body["spec"].at("containers").at(0).as_object()["resources"] =
          api::json::object{{"requests", api::json::object{{"cpu", cores}}}};
    });
  };
  auto given = [&] { return api::string_at(status_of(), {"resources", "requests", "cpu"}); };
  ask("1800m");
  EXPECT_EQ(condition("PodResizePending"), "True");
  EXPECT_EQ(given(), "1");
  delete_pod("other");
  ASSERT_EQ(phase("other"), "gone");
  advance(60s);
  EXPECT_EQ(given(), "1800m") << "the other has left";
  EXPECT_EQ(condition("PodResizePending"), "");
  ask("3");
  EXPECT_EQ(condition("PodResizePending"), "True");
  ask("1");
  EXPECT_EQ(given(), "1") << "less is given at once";
  EXPECT_EQ(condition("PodResizePending"), "");
}

TEST_F(pod_life, a_pod_that_ran_before_the_node_forbade_its_settings_runs_on) {
  config.abilities.unsafe_sysctls = {"kernel.msg*"};
  start();
  create_pod(R"({"securityContext":{"sysctls":[{"name":"kernel.msgmax","value":"1"}]}})");
  EXPECT_EQ(phase(), "Running");
  kill_agent();
  config.abilities.unsafe_sysctls = {};
  start();
  advance(5s);
  EXPECT_EQ(phase(), "Running");
}

TEST_F(pod_life, users_of_its_own_that_the_runtime_cannot_give_hold_the_sandbox_back) {
  config.abilities.user_namespaces = false;
  start();
  create_pod(R"({"hostUsers":false})");
  EXPECT_TRUE(saw_event("FailedCreatePodSandBox: Failed to create pod sandbox: can't set `spec.hostUsers: false`, "
                        "runtime does not support user namespaces"));
  EXPECT_EQ(rt.count("run"), 0);
}

TEST_F(pod_life, each_pod_with_users_of_its_own_has_others) {
  start();
  create_pod(R"({"hostUsers":false})");
  create_pod(R"({"hostUsers":false})", "other");
  std::set<std::int64_t> users;
  for (auto& [id, s] : rt.sandboxes) users.insert(s.config.first_user);
  EXPECT_EQ(users.size(), 2u);
  for (auto first : users) EXPECT_TRUE(first > 0 && first % 65536 == 0) << first;
  kill_agent();
  start();
  create_pod(R"({"hostUsers":false})", "third");
  users.clear();
  for (auto& [id, s] : rt.sandboxes) users.insert(s.config.first_user);
  EXPECT_EQ(users.size(), 3u) << "also after a restart of the node";
}

TEST_F(pod_life, a_failed_sandbox_is_an_event_and_is_tried_again) {
  start();
  rt.run_error = "no addresses left";
  create_pod();
  EXPECT_TRUE(saw_event("FailedCreatePodSandBox: Failed to create pod sandbox: no addresses left"));
  EXPECT_EQ(phase(), "Pending");
  advance(2s);
  EXPECT_EQ(api::string_at(status_of(), {"state", "waiting", "reason"}), "ContainerCreating");
  advance(4s);
  EXPECT_EQ(phase(), "Running");
}

TEST_F(pod_life, a_late_sandbox_shares_a_status_write_with_its_containers) {
  start();
  rt.run_error = "no addresses left";
  create_pod();
  advance(2s);
  const auto writes = cluster.count(apiserver::verb::patch, "pods", "status");
  advance(4s);
  EXPECT_EQ(phase(), "Running");
  EXPECT_EQ(cluster.count(apiserver::verb::patch, "pods", "status"), writes + 1);
}

TEST_F(pod_life, a_late_sandbox_is_reported_during_a_slow_pull) {
  start();
  rt.run_error = "no addresses left";
  rt.images.clear();
  rt.slow_pulls.insert("busybox");
  create_pod();
  advance(8s);
  EXPECT_EQ(phase(), "Pending");
  EXPECT_EQ(condition("PodReadyToStartContainers"), "True");
}

TEST_F(pod_life, a_container_that_cannot_be_created_waits_with_the_runtimes_text) {
  start();
  rt.create_error = "no such device";
  create_pod();
  EXPECT_EQ(api::string_at(status_of(), {"state", "waiting", "reason"}), "CreateContainerError");
  EXPECT_EQ(api::string_at(status_of(), {"state", "waiting", "message"}), "no such device");
  EXPECT_TRUE(saw_event("Failed: Error: no such device"));
  advance(11s);
  EXPECT_EQ(phase(), "Running");
}

TEST_F(pod_life, a_container_that_cannot_be_started_counts_as_a_crash) {
  start();
  rt.start_error = R"(exec: "/nosuch": stat /nosuch: no such file or directory)";
  create_pod();
  EXPECT_EQ(phase(), "Running") << "the second start works";
  EXPECT_EQ(api::int_at(status_of(), {"restartCount"}), 1);
  EXPECT_EQ(api::string_at(status_of(), {"lastState", "terminated", "reason"}), "StartError");
}

TEST_F(pod_life, init_containers_run_one_after_another_and_then_the_apps) {
  start();
  create_pod(R"({"initContainers":[{"name":"a","image":"busybox"},{"name":"b","image":"busybox"}]})");
  rt.images.insert("busybox");
  advance(2s);
  EXPECT_EQ(rt.count("start"), 1);
  EXPECT_EQ(phase(), "Pending");
  EXPECT_EQ(api::string_at(status_of("app"), {"state", "waiting", "reason"}), "PodInitializing");
  rt.end(*rt.find("a"), 0);
  run();
  EXPECT_NE(rt.find("b"), nullptr);
  EXPECT_EQ(rt.find("app"), nullptr);
  rt.end(*rt.find("b"), 0);
  run();
  EXPECT_EQ(phase(), "Running");
  EXPECT_EQ(condition("Initialized"), "True");
}

TEST_F(pod_life, a_failed_init_container_under_never_fails_the_pod) {
  start();
  create_pod(R"({"restartPolicy":"Never","initContainers":[{"name":"a","image":"busybox"}]})");
  rt.end(*rt.find("a"), 2);
  run();
  EXPECT_EQ(phase(), "Failed");
  EXPECT_EQ(rt.find("app"), nullptr);
}

TEST_F(pod_life, sidecars_start_before_the_apps_and_stop_after_them) {
  start();
  create_pod(
      R"({"restartPolicy":"Never","initContainers":[{"name":"proxy","image":"busybox","restartPolicy":"Always"}]})");
  EXPECT_EQ(phase(), "Running");
  EXPECT_EQ(rt.find("proxy")->state, runtime::container_state::running);
  rt.end(*rt.find("app"), 0);
  run();
  EXPECT_EQ(phase(), "Succeeded");
  EXPECT_EQ(rt.find("proxy")->state, runtime::container_state::exited);
}

TEST_F(pod_life, an_api_server_that_is_away_delays_the_status_and_nothing_else) {
  caf::anon_send_exit(actors.front(), caf::exit_reason::kill);
  run();
  start();
  create_pod();
  EXPECT_EQ(rt.count("start"), 1);
  EXPECT_EQ(phase(), "Pending");
}

TEST_F(pod_life, a_message_with_invalid_utf8_is_reported) {
  start();
  create_pod(R"({"restartPolicy":"Never"})");
  rt.find("app")->message = "Ger\xe4t";
  rt.end(*rt.find("app"), 1);
  run();
  EXPECT_EQ(phase(), "Failed");
  EXPECT_EQ(api::string_at(status_of(), {"state", "terminated", "message"}), "Ger\ufffdt");
}

TEST_F(pod_life, lasting_api_failures_are_health_problems_until_they_end) {
  start();
  create_pod();
  cluster.fail_next = 10'000;
  rt.end(*rt.find("app"), 1);
  advance(20s);
  EXPECT_TRUE(problem_reasons().empty());
  advance(60s);
  EXPECT_TRUE(problem_reasons().contains("PodStatusRejected"));
  EXPECT_TRUE(problem_reasons().contains("NodeLeaseNotRenewed"));
  cluster.fail_next = 0;
  advance(20s);
  EXPECT_FALSE(problem_reasons().contains("PodStatusRejected"));
  EXPECT_FALSE(problem_reasons().contains("NodeLeaseNotRenewed"));
}

TEST_F(pod_life, a_status_that_another_client_keeps_changing_is_restored_with_a_backoff) {
  start();
  create_pod();
  for (int i = 0; i < 100; ++i) {
    change_pod("web", [](api::json::object& body) { api::set_at(body, {"status", "podIP"}, "192.0.2.9"); });
    advance(100ms);
  }
  EXPECT_LT(cluster.count(apiserver::verb::patch, "pods", "status"), 25);
  EXPECT_TRUE(problem_reasons().contains("WriteConflict"));
  advance(90s);
  EXPECT_NE(api::string_at(pod()->status(), {"podIP"}), "192.0.2.9");
  EXPECT_TRUE(problem_reasons().empty());
}

TEST_F(pod_life, failed_cleanups_are_reported_and_retried) {
  pod_directories = {"u-orphan", "u-kept"};
  removal_fails = true;
  create_pod("{}", "kept");
  start();
  create_pod();
  delete_pod("web");
  advance(320s);
  EXPECT_EQ(problem_reasons(), (std::set<std::string>{"OrphanCleanupFailed", "PodCleanupFailed"}));
  removal_fails = false;
  advance(30s);
  EXPECT_TRUE(problem_reasons().empty());
  EXPECT_EQ(rt.count("remove-files /pods/u-orphan"), 1);
  EXPECT_EQ(rt.count("remove-files /pods/u-kept"), 0);
}

} // namespace
} // namespace troupe::actors::kubelet::testing

#include "tests/actors/kubelet/world.hpp"

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;

struct restart_all : world {};

constexpr const char* spec = R"({"restartPolicy":"Never","initContainers":[{"name":"prepare","image":"busybox"}],
    "containers":[{"name":"app","image":"busybox","lifecycle":{"preStop":{"exec":{"command":["bye"]}}}},
      {"name":"watch","image":"busybox","restartPolicy":"Never","restartPolicyRules":[
        {"action":"RestartAllContainers","exitCodes":{"operator":"In","values":[42]}}]}]})";

TEST_F(restart_all, a_pod_begins_anew_in_its_sandbox) {
  start();
  create_pod(spec);
  rt.end(*rt.find("prepare"), 0);
  run();
  ASSERT_EQ(phase(), "Running");
  const std::string address(api::string_at(pod()->status(), {"podIP"}));
  rt.stubborn.insert("app");
  rt.end(*rt.find("watch"), 42);
  run();
  EXPECT_EQ(rt.count("exec"), 0) << "no hook runs";
  EXPECT_EQ(rt.find("prepare")->state, runtime::container_state::running) << "the init container runs once more";
  EXPECT_NE(rt.find("app")->state, runtime::container_state::running);
  EXPECT_EQ(phase(), "Running");
  EXPECT_EQ(condition("Initialized"), "True");
  EXPECT_EQ(condition("AllContainersRestarting"), "False");
  rt.end(*rt.find("prepare"), 0);
  run();
  EXPECT_EQ(condition("Ready"), "True");
  for (auto* each : {"app", "watch"})
    EXPECT_EQ(api::int_at(status_of(each), {"restartCount"}), 1) << each;
  EXPECT_EQ(rt.count("run"), 1) << "the sandbox stays";
  EXPECT_EQ(api::string_at(pod()->status(), {"podIP"}), address);
}

TEST_F(restart_all, variables_come_from_files_that_containers_wrote) {
  env_texts[{"shared", "out.env"}] = "PORT='8080'\n";
  start();
  create_pod(R"({"volumes":[{"name":"shared","emptyDir":{}}],"containers":[{"name":"app","image":"busybox","env":[
      {"name":"LISTEN","valueFrom":{"fileKeyRef":{"volumeName":"shared","path":"out.env","key":"PORT"}}}]}]})");
  ASSERT_EQ(phase(), "Running");
  auto& variables = rt.find("app")->config.env;
  EXPECT_NE(std::find(variables.begin(), variables.end(), std::pair<std::string, std::string>("LISTEN", "8080")),
            variables.end());
  create_pod(R"({"volumes":[{"name":"shared","emptyDir":{}}],"containers":[{"name":"app","image":"busybox","env":[
      {"name":"LISTEN","valueFrom":{"fileKeyRef":{"volumeName":"shared","path":"none","key":"PORT"}}}]}]})",
             "other");
  EXPECT_EQ(api::string_at(status_of("app", "other"), {"state", "waiting", "reason"}), "CreateContainerConfigError");
}

} // namespace
} // namespace troupe::actors::kubelet::testing

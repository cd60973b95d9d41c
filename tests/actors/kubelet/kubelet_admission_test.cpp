#include "actors/framework/base/send.hpp"
#include "tests/actors/kubelet/world.hpp"

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;

struct kubelet_admission : world {
  kubelet_admission() {
    config.facts.pods_max = 1;
    start();
  }
  void change_node(api::path field, std::string_view json) {
    auto body = cluster.objects.at("nodes/n1")->body();
    api::set_at(body, field, api::json::parse(json));
    cluster.put("nodes", std::move(body));
  }
  [[nodiscard]] std::string_view reason_of(const std::string& name) const {
    return corev1::pod(*pod(name)).status().reason();
  }
};

TEST_F(kubelet_admission, a_scheduled_pod_yields_to_a_running_one_after_a_restart) {
  create_pod("{}", "z");
  kill_agent();
  create_pod("{}", "a");
  change_pod("a", [](api::json::object& body) {
    api::set_at(body, {"status", "conditions"}, api::json::parse(R"([{"type":"PodScheduled","status":"True"}])"));
  });
  start();
  EXPECT_EQ(phase("z"), "Running");
  EXPECT_EQ(reason_of("a"), "OutOfpods");
}

TEST_F(kubelet_admission, the_current_node_decides) {
  change_node({"spec", "taints"}, R"([{"key":"k","effect":"NoExecute"}])");
  informer::update update{.type = {"", "nodes"}};
  update.changes.push_back({{}, cluster.objects.at("nodes/n1")});
  notify(agent, changed_atom::value, share(std::move(update)));
  create_pod("{}", "intolerant");
  EXPECT_EQ(reason_of("intolerant"), "TaintToleration");
  // The informer has not delivered this change yet.
  change_node({"metadata", "labels", "disk"}, R"("ssd")");
  cluster.fail_next = 1;
  create_pod(R"({"nodeSelector":{"disk":"ssd"},"tolerations":[{"operator":"Exists"}]})");
  EXPECT_EQ(phase(), "Pending");
  advance(1s);
  EXPECT_EQ(phase(), "Running");
}

TEST_F(kubelet_admission, an_admitted_pod_survives_a_reboot_although_the_node_has_changed) {
  create_pod();
  kill_agent();
  rt.sandboxes.clear();
  rt.containers.clear();
  change_node({"status", "allocatable", "pods"}, R"("0")");
  start();
  advance(20s);
  EXPECT_EQ(reason_of("web"), "");
  EXPECT_EQ(rt.count("start"), 2);
}

TEST_F(kubelet_admission, a_pod_waits_for_its_terminating_predecessor) {
  rt.stubborn.insert("app");
  create_pod("{}", "old");
  delete_pod("old", 5);
  create_pod("{}", "deleted");
  delete_pod("deleted");
  EXPECT_EQ(phase("deleted"), "gone");
  create_pod();
  EXPECT_EQ(phase(), "Pending");
  EXPECT_EQ(rt.count("run"), 1);
  advance(6s);
  EXPECT_EQ(phase(), "Running");
}

TEST_F(kubelet_admission, a_critical_pod_preempts_and_keeps_its_room) {
  rt.stubborn.insert("app");
  create_pod();
  create_pod(R"({"priority":2000000000})", "critical");
  create_pod("{}", "late");
  EXPECT_EQ(rt.count("run"), 1);
  advance(31s);
  EXPECT_EQ(reason_of("web"), "Preempting");
  EXPECT_EQ(condition("DisruptionTarget"), "True");
  EXPECT_EQ(phase("critical"), "Running");
  EXPECT_EQ(reason_of("late"), "OutOfpods");
}

} // namespace
} // namespace troupe::actors::kubelet::testing

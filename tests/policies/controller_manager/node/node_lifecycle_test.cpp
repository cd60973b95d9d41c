#include "policies/controller_manager/node/node_lifecycle.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/framework/faults/node_record.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

const api::group_resource nodes{"", "nodes"}, leases{"coordination.k8s.io", "leases"}, pods{"", "pods"};
const api::object_key key{"", "k"};

struct node_lifecycle : testing::Test {
  world w;
  node_health health;
  bool known = false;

  void SetUp() override {
    w.put(nodes,
          document("{'metadata':{'name':'k'},'spec':{'taints':[{'key':'mine','effect':'NoSchedule'}]},'status':"
                   "{'conditions':[{'type':'Ready','status':'True','lastHeartbeatTime':'2026-11-22T11:59:59Z'}]}}"));
    w.put(pods, document("{'metadata':{'name':'p','namespace':'n'},'spec':{'nodeName':'k'},'status':{'conditions':["
                         "{'type':'Ready','status':'True'}]}}"));
    renew("1");
  }
  void renew(std::string_view fraction) {
    auto lease = document("{'metadata':{'name':'k','namespace':'kube-node-lease'}}");
    lease["spec"] = json::object{{"renewTime", "2026-11-22T12:00:00." + std::string(fraction) + "1Z"}};
    w.put(leases, lease);
  }
  plan next() {
    node_lifecycle_view view{w.table(nodes), w.table(leases), w.table(pods)};
    health = observe(view, key, known ? &health : nullptr, w.now);
    known = true;
    return plan_node_lifecycle(view, key, health, w.now);
  }
  void settle() {
    for (int i = 0; i < 4; ++i) w.run(next());
  }
  /// As `plan_node_eviction` does it.
  void give_up() {
    w.edit(nodes, key, [](json::object& body) {
      body["spec"].as_object()["taints"].as_array().push_back(document(
        "{'key':'node.kubernetes.io/unreachable','effect':'NoExecute','timeAdded':'2026-11-22T12:01:00Z'}"));
    });
  }
  std::string ready() {
    return std::string(api::string_at(*condition(w.table(nodes).find(key)->status(), "Ready"), {"status"}));
  }
  std::string taints() {
    std::string out;
    if (auto* list = api::array_at(w.table(nodes).find(key)->spec(), {"taints"}))
      for (auto& t : *list)
        out += std::string(api::string_at(t, {"key"})) + ":" + std::string(api::string_at(t, {"effect"})) + " ";
    return out;
  }
};

struct recorded_drain : node_lifecycle {
  void drain(const char* id, api::duration time) {
    w.edit(nodes, key, [&](json::object& body) { faults::add_record(body, {id, "drain", w.now + time, true}); });
    settle();
  }
  void set_cordon(bool value) {
    w.edit(nodes, key, [&](json::object& body) { body["spec"].as_object()["unschedulable"] = value; });
    settle();
  }
  bool cordoned_after(api::duration time) {
    w.now += time;
    settle();
    return corev1::node(*w.table(nodes).find(key)).spec().unschedulable();
  }
};

TEST_F(node_lifecycle, a_node_that_was_already_silent_gets_half_of_the_grace_period) {
  w.now += 1h;
  settle();
  w.now += 24s;
  settle();
  EXPECT_EQ(ready(), "True");
  w.now += 1s;
  settle();
  EXPECT_EQ(ready(), "Unknown");
}

TEST_F(recorded_drain, ends_at_the_last_deadline) {
  drain("a", 5s);
  drain("b", 9s);
  EXPECT_EQ(next().requeue_after, 5s);
  EXPECT_TRUE(cordoned_after(5s));
  EXPECT_FALSE(cordoned_after(4s));
  EXPECT_TRUE(faults::records_of(w.table(nodes).find(key)->body()).empty());
}

TEST_F(recorded_drain, keeps_an_earlier_cordon) {
  set_cordon(true);
  drain("a", 5s);
  EXPECT_TRUE(cordoned_after(6s));
}

TEST_F(recorded_drain, keeps_a_later_cordon) {
  drain("a", 5s);
  set_cordon(false);
  set_cordon(true);
  EXPECT_TRUE(cordoned_after(6s));
}

TEST_F(node_lifecycle, a_silent_node_becomes_unknown_and_is_tainted) {
  EXPECT_TRUE(next().idle());
  EXPECT_EQ(next().requeue_after, 50s);
  w.now += 49s;
  EXPECT_TRUE(next().idle());
  w.now += 1s;
  settle();
  auto* c = condition(w.table(nodes).find(key)->status(), "Ready");
  EXPECT_EQ(api::string_at(*c, {"status"}), "Unknown");
  EXPECT_EQ(api::string_at(*c, {"reason"}), "NodeStatusUnknown");
  EXPECT_EQ(api::string_at(*c, {"message"}), "Kubelet stopped posting node status.");
  EXPECT_EQ(taints(), "mine:NoSchedule node.kubernetes.io/unreachable:NoSchedule ");
  EXPECT_EQ(api::string_at(*condition(w.table(pods).find({"n", "p"})->status(), "Ready"), {"status"}), "False");
  EXPECT_EQ(w.events.front(), "Normal NodeNotReady Node k status is now: NodeNotReady");
  EXPECT_TRUE(next().idle());
}

TEST_F(node_lifecycle, each_renewal_is_a_sign_of_life) {
  for (int i = 0; i < 5; ++i) {
    w.now += 40s;
    renew(std::to_string(i + 10));
    EXPECT_TRUE(next().idle());
  }
  EXPECT_EQ(ready(), "True");
}

TEST_F(node_lifecycle, taints_go_when_the_node_comes_back) {
  (void)next();
  w.now += 60s;
  settle();
  give_up();
  renew("2");
  w.edit(nodes, key, [](json::object& body) {
    body["status"] =
        document("{'conditions':[{'type':'Ready','status':'True','lastHeartbeatTime':'2026-11-22T12:01:00Z'}]}");
  });
  settle();
  EXPECT_EQ(taints(), "mine:NoSchedule ");
}

TEST_F(node_lifecycle, conditions_and_cordons_become_taints) {
  w.edit(nodes, key, [](json::object& body) {
    body["spec"].as_object()["unschedulable"] = true;
    body["status"] =
        document("{'conditions':[{'type':'Ready','status':'False'},{'type':'DiskPressure','status':'True'}]}");
  });
  settle();
  EXPECT_EQ(taints(),
            "mine:NoSchedule node.kubernetes.io/disk-pressure:NoSchedule node.kubernetes.io/not-ready:NoSchedule "
            "node.kubernetes.io/unschedulable:NoSchedule ");
}

TEST_F(node_lifecycle, the_eviction_goes_on_when_the_reason_changes) {
  (void)next();
  w.now += 60s;
  settle();
  give_up();
  renew("2");
  w.edit(nodes, key, [](json::object& body) {
    body["status"] =
        document("{'conditions':[{'type':'Ready','status':'False','lastHeartbeatTime':'2026-11-22T12:01:00Z'}]}");
  });
  settle();
  EXPECT_EQ(taints(),
            "mine:NoSchedule node.kubernetes.io/not-ready:NoExecute node.kubernetes.io/not-ready:NoSchedule ");
  EXPECT_EQ(api::string_at(w.table(nodes).find(key)->spec().at("taints").at(1), {"timeAdded"}), "2026-11-22T12:01:00Z");
}

TEST_F(node_lifecycle, a_node_that_never_reported_has_longer) {
  w.put(nodes, document("{'metadata':{'name':'k'},'spec':{}}"));
  w.table(leases).erase({"kube-node-lease", "k"});
  (void)next();
  w.now += 59s;
  EXPECT_TRUE(next().idle());
  w.now += 1s;
  settle();
  auto* c = condition(w.table(nodes).find(key)->status(), "Ready");
  ASSERT_NE(c, nullptr);
  EXPECT_EQ(api::string_at(*c, {"message"}), "Kubelet never posted node status.");
}

TEST_F(node_lifecycle, an_outdated_lease_cache_does_not_fail_a_node) {
  settle();
  w.now += 50s;
  const auto outdated = next();
  ASSERT_FALSE(outdated.idle());
  renew("2");
  w.run(outdated);
  EXPECT_EQ(ready(), "True");
  EXPECT_TRUE(w.events.empty());
}

} // namespace

} // namespace troupe::policies::controllers

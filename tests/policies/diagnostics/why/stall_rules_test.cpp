#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/stall_rules.hpp"
#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

struct stall_rules_test : testing::Test {
  /// Whether the actor, which is paused on the node "a", is the root cause for an object with this symptom.
  static bool blames(const char* actor, const char* kind, const char* node, const char* symptom = codes::pending) {
    evidence e{api::parse_or_empty(R"({"metadata": {"namespace": "shop", "name": "web"}})")};
    e.object["kind"] = kind;
    e.object["spec"].emplace_object()["nodeName"] = node;
    std::vector<reason> reasons{{name_of(e.object), symptom, "", planted, "shop"}};
    add_stall_reasons(reasons, e, health_report{{{{"ActorPaused", actor, "paused", "resume", true}, "a"}}});
    return root_cause(reasons)->code == "ActorPaused";
  }
};

TEST_F(stall_rules_test, each_component_explains_its_objects) {
  EXPECT_TRUE(blames("scheduler", "Pod", ""));
  EXPECT_TRUE(blames("controller/replicaset", "Deployment", ""));
  EXPECT_TRUE(blames("informer/pods", "Pod", "a"));
  EXPECT_TRUE(blames("pods/shop/web", "Pod", "a"));
  EXPECT_TRUE(blames("proxy", "Service", ""));
  EXPECT_TRUE(blames("kubelet/a", "Pod", "a", codes::node_not_ready));
  EXPECT_TRUE(blames("dns", "Pod", "a", codes::lookup_failed));
}

TEST_F(stall_rules_test, an_unrelated_actor_is_not_blamed) {
  EXPECT_FALSE(blames("scheduler", "Pod", "a"));
  EXPECT_FALSE(blames("controller/job", "Deployment", ""));
  EXPECT_FALSE(blames("pods/bank/web", "Pod", "a"));
  EXPECT_FALSE(blames("kubelet/a", "Pod", "b"));
  EXPECT_FALSE(blames("kubelet/a", "Pod", "a", codes::image_pull_back_off));
}

} // namespace
} // namespace troupe::policies::inspection

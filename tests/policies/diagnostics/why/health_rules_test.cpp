#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/health_rules.hpp"
#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

struct health_rules_test : testing::Test {
  std::vector<std::string> fixes_for(const char* object) const {
    std::vector<reason> reasons;
    add_health_reasons(reasons, {api::json::parse(object).as_object()}, report);
    std::vector<std::string> out;
    for (const auto& each : reasons)
      out.push_back(advice_for(each).fix);
    return out;
  }

  const health_report report{{{{"WriteConflict", "services/shop/web", "", "own", true}, "a"},
                              {{"ObjectUnreadable", "secrets/bank/key", "", "other namespace"}, "a"},
                              {{"CacheFailing", "services", "", "type"}, "b"},
                              {{"BackupFailing", "", "", "node"}, "a"},
                              {{"ActorCrashed", "services", "", "past"}, "a", "", false}}};
};

TEST_F(health_rules_test, an_object_gets_only_the_problems_that_concern_it) {
  EXPECT_THAT(fixes_for(R"({"kind":"Service","metadata":{"namespace":"shop","name":"web"}})"),
              testing::ElementsAre("own", "type"));
  EXPECT_THAT(fixes_for(R"({"kind":"Node","metadata":{"name":"a"}})"), testing::ElementsAre("node"));
}

TEST_F(health_rules_test, a_fault_replaces_the_symptom_of_its_pod) {
  scan_result shop;
  shop.problems.push_back({{"pod/web", "Unhealthy", "", planted, "shop"}, {"deployment/web"}});
  add_health_problems(shop, "shop", health_report{{{{"FaultInjected", "pods/shop/web", "loss", "heal", true}, "a"}}});
  ASSERT_EQ(shop.problems.size(), 1U);
  EXPECT_EQ(shop.problems[0].cause.code, "FaultInjected");
}

TEST_F(health_rules_test, a_disk_fault_explains_the_disk_pressure_of_its_node) {
  for (const auto* fault : {"DiskUnresponsive", "StateLost"}) {
    std::vector<reason> reasons{{"node/a", "KubeletHasDiskPressure", "", planted, ""},
                                {"node/b", fault, "", planted, ""}};
    EXPECT_EQ(root_cause(reasons)->code, "KubeletHasDiskPressure");
    reasons[1].object = "node/a";
    EXPECT_EQ(root_cause(reasons)->code, fault);
  }
}

TEST_F(health_rules_test, a_scan_omits_other_namespaces) {
  scan_result shop, all;
  add_health_problems(shop, "shop", report);
  add_health_problems(all, "", report);
  ASSERT_EQ(shop.problems.size(), 3U);
  EXPECT_EQ(shop.problems[0].cause.object, "services/web");
  EXPECT_EQ(all.problems.size(), 4U);
}

TEST_F(health_rules_test, an_eviction_loop_is_one_problem) {
  scan_result shop;
  shop.problems.push_back({{"pod/web-1-a", "Evicted", "", planted, "shop"}, {"deployment/web"}});
  add_health_problems(shop, "shop",
                      health_report{{{{"PodsKeepFailing", "replicasets.apps/shop/web-1", "", "fix", true}, "a"}}});
  EXPECT_EQ(shop.problems.size(), 1U);
}

} // namespace
} // namespace troupe::policies::inspection

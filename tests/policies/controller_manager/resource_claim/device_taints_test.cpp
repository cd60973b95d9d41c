#include "policies/controller_manager/resource_claim/device_taints.hpp"
#include "tests/policies/api/devices/devices.hpp"

namespace troupe::policies::dra {
namespace {

struct device_eviction_test : testing::Test {
  api::object_table pods, claims, slices, rules;
  controllers::device_taints_view view{pods, claims, slices, rules, slices};
  const api::time_point added = api::parse_time("2026-01-01T00:00:00Z").value();
  const std::string taint = "{'key':'k','effect':'NoExecute','timeAdded':'2026-01-01T00:00:00Z'}";

  controllers::plan plan_after(int seconds, const std::string& tolerations = "") {
    pods.put(stored("{'metadata':{'name':'p','namespace':'n','uid':'u'},"
                    "'spec':{'nodeName':'n1','resourceClaims':[{'name':'e','resourceClaimName':'c'}]}}"));
    auto claim = holder_of("c", "a", ",'tolerations':[" + tolerations + "]")->body();
    claim["status"].as_object()["reservedFor"].emplace_array().push_back(user_reference(**pods.begin()));
    claims.put(api::object::make(std::move(claim)));
    return controllers::plan_device_eviction(view, {"n", "p"}, added + std::chrono::seconds(seconds));
  }
};

TEST_F(device_eviction_test, the_shortest_toleration_delays_the_eviction) {
  rules.put(stored("{'metadata':{'name':'t'},'spec':{'deviceSelector':{'device':'a'},'taint':" + taint + "}}"));
  EXPECT_EQ(plan_after(0).batches.at(1).at(0).what, controllers::action::remove);
  EXPECT_TRUE(plan_after(99, "{'operator':'Exists'}").idle());
  EXPECT_TRUE(plan_after(99, "{'key':'k','tolerationSeconds':9223372036854775807}").idle());
  EXPECT_FALSE(plan_after(0, "{'key':'k','effect':'NoSchedule'}").idle());
  const std::string limited = "{'key':'k','tolerationSeconds':30},{'key':'k','tolerationSeconds':60}";
  EXPECT_EQ(plan_after(10, limited).requeue_after, std::chrono::seconds(20));
  EXPECT_FALSE(plan_after(30, limited).idle());

  const auto updated = controllers::plan_taint_rule_status(view, {"", "t"}, 2, added).batches.at(0).at(0).body;
  EXPECT_EQ(resourcev1::device_taint_rule(updated).status().conditions()[0].message(),
            "1 pod needs to be evicted in 1 namespace. 2 pods evicted since starting the controller.");
  rules.put(api::object::make(updated));
  EXPECT_TRUE(controllers::plan_taint_rule_status(view, {"", "t"}, 2, added).idle());
}

TEST_F(device_eviction_test, a_taint_in_an_outdated_slice_evicts_nothing) {
  slices.put(slice("s", "{'name':'a'},{'name':'b','taints':[" + taint + "]}"));
  EXPECT_TRUE(plan_after(0).idle());
  slices.put(slice("s", "{'name':'a','taints':[" + taint + "]}"));
  EXPECT_FALSE(plan_after(0).idle());
  slices.put(slice("new", "{'name':'a'}", "'nodeName':'n1'", "'name':'p','generation':2"));
  EXPECT_TRUE(plan_after(0).idle());
}

} // namespace
} // namespace troupe::policies::dra

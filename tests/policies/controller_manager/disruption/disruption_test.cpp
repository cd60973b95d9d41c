#include "policies/controller_manager/disruption/disruption.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

const api::group_resource deployments{"apps", "deployments"}, sets{"apps", "replicasets"}, pods{"", "pods"},
    controllers{"", "replicationcontrollers"}, stateful{"apps", "statefulsets"}, widgets{"a.io", "widgets"};

struct disruption : ::testing::Test {
  world w;
  void SetUp() override {
    w.put(deployments, document("{'metadata':{'name':'web','namespace':'n','uid':'d'},'spec':{'replicas':4}}"));
    w.put(sets, document("{'metadata':{'name':'web-1','namespace':'n','uid':'s','ownerReferences':[{'kind':"
                         "'Deployment','apiVersion':'apps/v1','name':'web','uid':'d','controller':true}]},"
                         "'spec':{'replicas':3}}"));
  }
  void pod(const std::string& name, bool ready,
           const std::string& owner = "{'apiVersion':'apps/v1','kind':'ReplicaSet','name':'web-1','uid':'s'") {
    w.put(pods, document(fmt::format("{{'metadata':{{'name':'{}','namespace':'n','labels':{{'app':'web'}},"
                                     "'ownerReferences':[{},'controller':true}}]}},'status':{{'conditions':[{{'type':"
                                     "'Ready','status':'{}'}}]}}}}", name, owner, ready ? "True" : "False")));
  }
  void budget(const std::string& limit) {
    w.put(budgets_type, document("{'metadata':{'name':'b','namespace':'n','generation':2},'spec':{'selector':"
                                 "{'matchLabels':{'app':'web'}}," + limit + "}}"));
  }
  plan look(const api::object_key& key = {"n", "b"}) {
    const std::vector<std::string> size{"spec", "size"}, instances{"spec", "instances"};
    const std::vector<scalable_type> custom{{{"a.io", "v1", "StatefulSet"}, size, &w.table(widgets)},
                                            {{"a.io", "v2", "StatefulSet"}, instances, &w.table(widgets)}};
    disruption_view view{w.table(budgets_type), w.table(pods), w.table(deployments), w.table(sets),
                         w.table(controllers), w.table(stateful), custom};
    auto p = plan_disruption_budget(view, key, w.now);
    w.run(p);
    return p;
  }
  /// "allowed of healthy, desired, expected"
  std::string numbers() {
    auto b = w.table(budgets_type).find({"n", "b"});
    auto n = [&](std::string_view name) { return api::int_at(b->status(), {name}, -1); };
    EXPECT_EQ(n("observedGeneration"), b->generation());
    return fmt::format("{} of {}, {}, {}", n("disruptionsAllowed"), n("currentHealthy"), n("desiredHealthy"),
                       n("expectedPods"));
  }
  std::string_view reason() {
    auto b = w.table(budgets_type).find({"n", "b"});
    return api::string_at(api::array_at(b->status(), {"conditions"})->front(), {"reason"});
  }
};

TEST_F(disruption, what_is_over_the_minimum_may_go) {
  for (auto name : {"a", "b", "c"}) pod(name, true);
  pod("d", false);
  budget("'minAvailable':2");
  EXPECT_EQ(steps_of(look()), "update poddisruptionbudgets.policy/b status");
  EXPECT_EQ(numbers(), "1 of 3, 2, 4");
  EXPECT_EQ(reason(), "SufficientPods");
  EXPECT_TRUE(look().idle()) << "nothing has changed";
  pod("c", false);
  look();
  EXPECT_EQ(numbers(), "0 of 2, 2, 4");
  EXPECT_EQ(reason(), "InsufficientPods");
}

TEST_F(disruption, shares_are_those_of_what_the_deployment_wants) {
  pod("a", true), pod("b", true), pod("c", true);
  budget("'maxUnavailable':'30%'");
  look();
  EXPECT_EQ(numbers(), "1 of 3, 2, 4") << "30 % of 4 is 1.2, and that is 2";
  budget("'minAvailable':'60%'");
  look();
  EXPECT_EQ(numbers(), "0 of 3, 3, 4");
}

TEST_F(disruption, a_granted_eviction_counts_until_the_pod_goes_or_two_minutes_pass) {
  pod("a", true), pod("b", true);
  budget("'minAvailable':1");
  look();
  w.edit(budgets_type, {"n", "b"}, [&](auto& body) {
    api::set_at(body, {"status", "disruptionsAllowed"}, 0);
    api::set_at(body, {"status", "disruptedPods", "a"}, json::value(api::format_time(w.now)));
  });
  EXPECT_EQ(look().requeue_after, 2min);
  EXPECT_EQ(numbers(), "0 of 1, 1, 2");
  w.now += 2min;
  look();
  EXPECT_EQ(numbers(), "1 of 2, 1, 2");
  EXPECT_FALSE(w.table(budgets_type).find({"n", "b"})->status().contains("disruptedPods"));
  ASSERT_EQ(w.events.size(), 1u);
  EXPECT_TRUE(w.events[0].starts_with("Warning NotDeleted"));
}

TEST_F(disruption, nothing_may_go_where_the_number_of_pods_is_not_known) {
  pod("a", true, "{'kind':'Job','name':'j','uid':'j'");
  budget("'maxUnavailable':1");
  look();
  EXPECT_EQ(reason(), "SyncFailed");
  EXPECT_EQ(w.events, std::vector<std::string>{"Warning CalculateExpectedPodCountFailed Failed to calculate the number "
                                               "of expected pods: found no controllers for pod \"a\": Job does not "
                                               "implement the scale subresource"});
}

TEST_F(disruption, a_budget_without_pods_allows_nothing) {
  budget("'minAvailable':0");
  look();
  EXPECT_EQ(numbers(), "0 of 0, 0, 0");
}

TEST_F(disruption, a_custom_resource_provides_its_replica_count) {
  for (auto name : {"a", "b"})
    pod(name, true, "{'apiVersion':'a.io/v1','kind':'StatefulSet','name':'w','uid':'w'");
  budget("'maxUnavailable':1");
  const auto put = [&](const std::string& version, const std::string& uid, const std::string& spec) {
    w.put(widgets, document("{'apiVersion':'a.io/" + version + "','metadata':{'name':'w','namespace':'n','uid':'" +
                            uid + "'},'spec':" + spec + "}"));
    look();
  };
  put("v1", "w", "{'size':2}");
  EXPECT_EQ(numbers(), "1 of 2, 1, 2");
  put("v2", "w", "{'instances':3}");
  EXPECT_EQ(numbers(), "0 of 2, 2, 3");
  put("v2", "w", "{'instances':'3'}");
  EXPECT_TRUE(w.events.back().ends_with("has no replica count"));
  put("v1", "other", "{'size':2}");
  EXPECT_TRUE(w.events.back().ends_with("not found"));
  EXPECT_EQ(reason(), "SyncFailed");
  EXPECT_TRUE(look().idle());
}

TEST_F(disruption, pods_without_a_controller_cause_a_warning) {
  w.put(pods, document("{'metadata':{'name':'a','namespace':'n','labels':{'app':'web'}}}"));
  budget("'maxUnavailable':1");
  look();
  ASSERT_EQ(w.events.size(), 1u);
  EXPECT_TRUE(w.events[0].starts_with("Warning UnmanagedPods"));
}

TEST_F(disruption, the_target_condition_of_a_pod_that_was_not_deleted_is_reset) {
  const auto target = [&](std::string_view why) {
    return w.put(pods, document(fmt::format("{{'metadata':{{'name':'a','namespace':'n'}},'status':{{'conditions':[{{"
                                            "'type':'DisruptionTarget','status':'True','reason':'{}',"
                                            "'lastTransitionTime':'{}'}}]}}}}",
                                            why, api::format_time(w.now))));
  };
  EXPECT_FALSE(disruption_target_key(*target("TerminationByKubelet")));
  const auto key = disruption_target_key(*target("PreemptionByScheduler")).value_or(api::object_key{});
  EXPECT_EQ(look(key).requeue_after, 2min);
  w.now += 2min;
  EXPECT_EQ(steps_of(look(key)), "update pods/a status");
  EXPECT_FALSE(disruption_target_key(*w.table(pods).find({"n", "a"})));
}

} // namespace
} // namespace troupe::policies::controllers

#include "policies/scheduler/plugins/plugins.hpp"
#include "policies/scheduler/preemption.hpp"
#include "tests/policies/scheduler/town.hpp"

namespace troupe::policies::scheduling {
namespace {

const std::string shop = R"({"app": "web"})";

std::string spread(std::string_view key, std::string_view more = "", int priority = 0) {
  return fmt::format(R"({{"priority": {}, "topologySpreadConstraints": [{{"maxSkew": 1, "topologyKey": "{}",
    "labelSelector": {{"matchLabels": {{"app": "web"}}}}{}}}]}})",
                     priority, key, more);
}

using topology_spread_test = town;

TEST_F(topology_spread_test, zones_differ_by_no_more_than_the_skew) {
  run("one", shop, "a1");
  EXPECT_EQ(place(labelled("p", shop, spread("zone"))), "b1");
  run("two", shop, "b1");
  run("three", shop, "a2");
  EXPECT_EQ(place(labelled("p", shop, spread("zone"))), "b1");
  // Pods of other applications, and those that end, do not count.
  run("other", R"({"app": "x"})", "b1");
  EXPECT_EQ(place(labelled("p", shop, spread("zone"))), "b1");
}

TEST_F(topology_spread_test, where_no_domain_is_left_the_pod_waits) {
  run("one", shop, "a1");
  all.put_node(node_object({.name = "b1", .spec = R"({"unschedulable": true})", .labels = R"({"zone": "b"})"}));
  all.put_node(node_object({.name = "c1"}));
  auto why = place(labelled("p", shop, spread("zone")));
  EXPECT_NE(why.find("2 node(s) didn't match pod topology spread constraints."), why.npos) << why;
  EXPECT_NE(why.find("1 node(s) didn't match pod topology spread constraints (missing required label)"), why.npos)
      << why;
}

TEST_F(topology_spread_test, nodes_that_the_pod_may_not_use_are_no_domain) {
  run("one", shop, "a1");
  auto here = spread("zone");
  here.insert(1, R"("nodeSelector": {"zone": "a"}, )");
  EXPECT_TRUE(place(labelled("p", shop, here)).starts_with("a"));
  auto all_zones = spread("zone", R"(, "nodeAffinityPolicy": "Ignore")");
  all_zones.insert(1, R"("nodeSelector": {"zone": "a"}, )");
  EXPECT_TRUE(place(labelled("p", shop, all_zones)).starts_with("0/3"));
}

TEST_F(topology_spread_test, too_few_domains_count_as_empty_ones) {
  run("one", shop, "a1");
  run("two", shop, "b1");
  EXPECT_EQ(place(labelled("p", shop, spread("zone"))).size(), 2u);
  EXPECT_TRUE(place(labelled("p", shop, spread("zone", R"(, "minDomains": 3)"))).starts_with("0/3"));
}

TEST_F(topology_spread_test, a_wish_prefers_the_emptier_domain) {
  run("one", shop, "a1");
  run("two", shop, "a2");
  EXPECT_EQ(place(labelled("p", shop, spread("zone", R"(, "whenUnsatisfiable": "ScheduleAnyway")"))), "b1");
}

TEST_F(topology_spread_test, replicas_are_spread_without_being_asked) {
  for (std::string name : {"a1", "a2", "b1"})
    all.put_node(node_object({.name = name, .labels = R"({"kubernetes.io/hostname": ")" + name + "\"}"}));
  auto replica = [](const std::string& name, const std::string& kind) {
    auto body = pod(name)->object->body();
    api::json::object owner{{"kind", kind}, {"name", "web"}, {"uid", "u"}, {"controller", true}};
    body["metadata"].as_object()["ownerReferences"].emplace_array().push_back(std::move(owner));
    return make_pod_info(api::object::make(std::move(body)));
  };
  auto hosts_of = [&](const std::string& kind) {
    std::multiset<std::string> hosts;
    for (int i = 0; i < 6; ++i) {
      auto next = replica(kind + std::to_string(i), kind);
      auto node = place(next);
      hosts.insert(node);
      all.put_pod(next->bound_to(node));
    }
    return hosts;
  };
  EXPECT_EQ(hosts_of("ReplicaSet"), (std::multiset<std::string>{"a1", "a1", "a2", "a2", "b1", "b1"}));
}

TEST_F(topology_spread_test, eviction_makes_room_in_a_domain) {
  run("one", shop, "a1");
  all.erase_node("a2");
  all.put_node(node_object({.name = "b1", .labels = R"({"zone": "b"})", .allocatable = R"({"pods": "0"})"}));
  auto important = labelled("p", shop, spread("zone", "", 10));
  auto refused = how.place(*important, all, chance);
  ASSERT_FALSE(refused);
  auto made = preempt(how, *important, all, refused.error(), chance);
  EXPECT_EQ(made.node, "a1") << made.message;
}

TEST_F(topology_spread_test, the_pods_of_a_service_are_spread_across_zones) {
  for (const std::string name : {"a1", "a2", "b1"})
    all.put_node(
        node_object({.name = name, .labels = R"({"topology.kubernetes.io/zone": ")" + name.substr(0, 1) + "\"}"}));
  const auto ns = labelled("p", shop)->key.ns;
  all.services.put(api::object::make(
      {{"metadata", {{"name", "s"}, {"namespace", ns}}}, {"spec", api::json::object{{"selector", from_json(shop)}}}}));
  run("one", shop, "a1");
  run("two", shop, "a1");
  // Without the Service, the empty node a2 would be the best.
  run("other", "{}", "b1");
  EXPECT_EQ(place(labelled("p", shop)), "b1");
}

} // namespace
} // namespace troupe::policies::scheduling

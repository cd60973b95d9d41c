#include "policies/scheduler/plugins/plugins.hpp"
#include "policies/scheduler/preemption.hpp"
#include "tests/policies/scheduler/town.hpp"

namespace troupe::policies::scheduling {
namespace {

std::string rule(std::string_view kind, std::string_view app, std::string_view key, std::string_view more = "") {
  return fmt::format(R"({{"{}": {{"requiredDuringSchedulingIgnoredDuringExecution": [{{"topologyKey": "{}",
    "labelSelector": {{"matchLabels": {{"app": "{}"}}}}{}}}]}}}})",
                     kind, key, app, more);
}
std::string spec(std::string_view affinity, int priority = 0) {
  return fmt::format(R"({{"priority": {}, "affinity": {}}})", priority, affinity);
}
const std::string web = R"({"app": "web"})", cache = R"({"app": "cache"})";

using pod_affinity_test = town;

TEST_F(pod_affinity_test, replicas_that_must_not_share_a_host_take_one_each) {
  auto apart = spec(rule("podAntiAffinity", "web", "host"));
  std::set<std::string> taken;
  for (int i = 0; i < 3; ++i) {
    auto p = labelled("web-" + std::to_string(i), web, apart);
    auto node = place(p);
    taken.insert(node);
    all.put_pod(p->bound_to(node));
  }
  EXPECT_EQ(taken, (std::set<std::string>{"a1", "a2", "b1"}));
  EXPECT_EQ(place(labelled("web-3", web, apart)),
            "0/3 nodes are available: 3 node(s) didn't match pod anti-affinity rules.");
}

TEST_F(pod_affinity_test, who_is_there_keeps_others_away) {
  run("web", web, "a1", spec(rule("podAntiAffinity", "cache", "zone")));
  EXPECT_EQ(place(labelled("cache", cache)), "b1");
  all.erase_node("b1");
  EXPECT_EQ(place(labelled("cache", cache)),
            "0/2 nodes are available: 2 node(s) didn't satisfy existing pods anti-affinity rules.");
  all.erase_pod({"default", "web"});
  EXPECT_TRUE(place(labelled("cache", cache)).starts_with("a"));
}

TEST_F(pod_affinity_test, a_pod_goes_where_its_neighbours_are) {
  auto near = spec(rule("podAffinity", "cache", "zone"));
  EXPECT_EQ(place(labelled("web", web, near)), "0/3 nodes are available: 3 node(s) didn't match pod affinity rules.");
  run("cache", cache, "b1");
  EXPECT_EQ(place(labelled("web", web, near)), "b1");
}

TEST_F(pod_affinity_test, the_first_of_pods_that_want_to_be_together_begins_anywhere) {
  auto together = spec(rule("podAffinity", "web", "zone"));
  EXPECT_EQ(place(labelled("web-0", web, together)).size(), 2u);
  run("web-0", web, "b1", together);
  EXPECT_EQ(place(labelled("web-1", web, together)), "b1");
}

TEST_F(pod_affinity_test, namespaces_are_chosen_by_their_labels) {
  run("web", web, "a1");
  auto apart = [](std::string_view labels) {
    return spec(
        rule("podAntiAffinity", "web", "zone", fmt::format(R"(, "namespaceSelector": {{"matchLabels": {}}})", labels)));
  };
  all.put_namespace(
      api::object::parse(R"({"kind": "Namespace", "metadata": {"name": "default", "labels": {"team": "x"}}})"));
  EXPECT_EQ(place(labelled("p", web, apart(R"({"team": "x"})"))), "b1");
  all.erase_node("b1");
  EXPECT_EQ(place(labelled("p", web, apart(R"({"team": "y"})"))).size(), 2u);
}

TEST_F(pod_affinity_test, wishes_only_weigh) {
  run("web", web, "a1");
  auto wish = [](std::string_view kind) {
    return spec(fmt::format(R"({{"{}": {{"preferredDuringSchedulingIgnoredDuringExecution": [{{"weight": 100,
      "podAffinityTerm": {{"topologyKey": "zone", "labelSelector": {{"matchLabels": {{"app": "web"}}}}}}}}]}}}})",
                            kind));
  };
  EXPECT_EQ(place(labelled("p", cache, wish("podAntiAffinity"))), "b1");
  all.erase_node("a2");
  EXPECT_EQ(place(labelled("p", cache, wish("podAffinity"))), "a1");
  all.erase_node("b1");
  EXPECT_EQ(place(labelled("p", cache, wish("podAntiAffinity"))), "a1");
}

TEST_F(pod_affinity_test, a_more_important_pod_may_evict_what_keeps_it_away) {
  for (std::string node : {"a1", "a2", "b1"})
    run("web-" + node, web, node);
  auto important = labelled("p", cache, spec(rule("podAntiAffinity", "web", "host"), 10));
  auto refused = how.place(*important, all, chance);
  ASSERT_FALSE(refused);
  auto made = preempt(how, *important, all, refused.error(), chance);
  ASSERT_EQ(made.victims.size(), 1u) << made.message;
  EXPECT_EQ(made.victims[0]->key.name, "web-" + made.node);
}

TEST(pod_affinity_hint_test, a_new_pod_matters_to_those_that_look_for_neighbours) {
  auto p = pod_affinity::make();
  cluster_event came{cluster_event::kind::pod_added, nullptr, nullptr};
  EXPECT_TRUE(p.hint(*pod("p", spec(rule("podAffinity", "web", "host"))), came));
  EXPECT_FALSE(p.hint(*pod("p", spec(rule("podAntiAffinity", "web", "host"))), came));
}

} // namespace
} // namespace troupe::policies::scheduling

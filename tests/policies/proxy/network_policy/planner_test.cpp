#include "objects.hpp"
#include "policies/proxy/network_policy/planner.hpp"
#include <algorithm>
#include <random>
#include <set>
#include <utility>

namespace troupe::policies::network_policy {
namespace {

/// A planner, and a packet filter that does as it is told.
struct filtering_node {
  planner plan;
  std::shared_ptr<const layout> table;
  std::map<set_id, std::set<element>> sets;

  void put(input what, const api::object_ptr& object) { plan.put(what, object->key(), object); }
  void put_own(const api::object_ptr& object) {
    put(input::own_pods, object);
    put(input::peers, object);
  }
  change write() {
    auto c = plan.take(false);
    table = c.after;
    std::erase_if(sets, [&](auto& each) { return !c.before || !table->sets.contains(each.first); });
    for (auto& [id, elements] : c.removed)
      for (auto& each : elements)
        EXPECT_EQ(sets[id].erase(each), 1u) << "the kernel refuses to remove what is not there";
    for (auto& [id, elements] : c.added) {
      EXPECT_TRUE(table->sets.contains(id));
      sets[id].insert(elements.begin(), elements.end());
    }
    return c;
  }
  bool allows(direction way, std::string_view own, std::string_view other, std::uint16_t port = 8080,
              protocol transport = protocol::tcp) {
    auto found = table->pods.find(ip(own));
    if (found == table->pods.end()) return !table->closed[way];
    auto within = [](const auto& all, auto n) {
      return all.empty() || std::ranges::any_of(all, [&](auto& r) { return r.first <= n && n <= r.last; });
    };
    for (auto id : found->second[way])
      for (auto& r : table->chains.at(id).rules)
        if ((!r.peers || sets[r.peers].contains({ip(other), 0})) && within(r.addresses, ip(other)) &&
            r.transport.value_or(transport) == transport && within(r.ports, port) &&
            (!r.named_ports || sets[r.named_ports].contains({ip(way == inbound ? own : other), port})))
          return true;
    return found->second[way].empty();
  }
};

constexpr std::string_view db = "10.0.0.1", web = "10.0.0.2", far_web = "10.0.1.1", lab_web = "10.0.1.2";

struct planner_test : testing::Test, filtering_node {
  planner_test() {
    put(input::namespaces, team_namespace("shop", "blue"));
    put(input::namespaces, team_namespace("lab", "red"));
    put_own(pod("shop", "db", "db", db));
    put_own(pod("shop", "web", "web", web, 81));
    put(input::peers, pod("shop", "far", "web", far_web, 82));
    put(input::peers, pod("lab", "web", "web", lab_web));
  }
  void of_db(const std::string& rest, std::string_view name = "p") {
    put(input::policies, policy_object(R"({"podSelector": {"matchLabels": {"app": "db"}}, )" + rest + "}", name));
    write();
  }
};

TEST_F(planner_test, there_is_a_table_only_while_there_are_policies) {
  EXPECT_TRUE(write().after->idle());
  put_own(pod("shop", "more", "web", "10.0.0.3"));
  EXPECT_TRUE(write().empty());
  put(input::policies, policy_object("{}"));
  EXPECT_FALSE(write().before);
  plan.put(input::policies, {"shop", "p"}, nullptr);
  EXPECT_EQ(*write().after, layout{});
}

TEST_F(planner_test, only_selected_pods_are_isolated_and_new_addresses_are_closed) {
  of_db(R"("ingress": [])");
  EXPECT_FALSE(allows(inbound, db, web));
  EXPECT_TRUE(allows(outbound, db, web));
  EXPECT_TRUE(allows(inbound, web, db));
  EXPECT_FALSE(allows(inbound, "10.0.0.9", web));
  EXPECT_TRUE(allows(outbound, "10.0.0.9", web));
}

TEST_F(planner_test, selectors_of_one_peer_hold_together_and_policies_add_up) {
  of_db(R"("ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "web"}}}]}])");
  EXPECT_TRUE(allows(inbound, db, far_web));
  EXPECT_FALSE(allows(inbound, db, lab_web));
  of_db(R"("ingress": [{"ports": [{"port": 53, "protocol": "UDP"}], "from": [{"podSelector": {"matchLabels":
    {"app": "web"}}, "namespaceSelector": {"matchLabels": {"team": "red"}}}]}])",
        "second");
  EXPECT_TRUE(allows(inbound, db, far_web));
  EXPECT_TRUE(allows(inbound, db, lab_web, 53, protocol::udp));
  EXPECT_FALSE(allows(inbound, db, lab_web, 53));
  put(input::namespaces, team_namespace("lab", "green"));
  write();
  EXPECT_FALSE(allows(inbound, db, lab_web, 53, protocol::udp));
}

TEST_F(planner_test, a_named_port_is_that_of_the_destination) {
  of_db(R"("ingress": [{"ports": [{"port": "http"}]}], "egress": [{"ports": [{"port": "http"}]}])");
  EXPECT_TRUE(allows(inbound, db, web, 8080));
  EXPECT_FALSE(allows(inbound, db, web, 81));
  EXPECT_TRUE(allows(outbound, db, far_web, 82));
  EXPECT_FALSE(allows(outbound, db, far_web, 8080));
}

TEST_F(planner_test, the_later_pod_has_an_address_that_two_claim) {
  of_db(R"("ingress": [])");
  auto body = pod("shop", "a", "web", db)->body();
  api::set_at(body, {"metadata", "creationTimestamp"}, "2026-01-01T00:00:00Z");
  put_own(api::object::make(body));
  write();
  EXPECT_TRUE(allows(inbound, db, web));
}

TEST_F(planner_test, a_change_among_ten_thousand_pods_costs_what_changed) {
  for (int n = 0; n < 100; ++n) {
    auto ns = fmt::format("n{}", n);
    put(input::namespaces, team_namespace(ns, "red"));
    for (int i = 0; i < 100; ++i)
      put(input::peers, pod(ns, fmt::format("p{}", i), "web", fmt::format("10.1.{}.{}", n, i)));
  }
  const std::string from_red = R"("from": [{"namespaceSelector": {"matchLabels": {"team": "red"}}}]}]})";
  put(input::policies, policy_object(R"({"ingress": [{)" + from_red));
  ASSERT_EQ(write().added.begin()->second.size(), 10'001u);
  // Pods that were looked at, elements that were written, and whether a rule changed.
  auto cost = [this, last = plan.comparisons()]() mutable {
    auto c = write();
    std::size_t elements = 0;
    for (auto* all : {&c.added, &c.removed})
      for (auto& [id, list] : *all)
        elements += list.size();
    auto before = std::exchange(last, plan.comparisons());
    return fmt::format("{} {} {}", last - before, elements, c.before != c.after);
  };
  put(input::peers, pod("n7", "new", "web", "10.2.0.1"));
  EXPECT_EQ(cost(), "1 1 false");
  plan.put(input::peers, {"n7", "p3"}, nullptr);
  EXPECT_EQ(cost(), "1 1 false");
  put(input::namespaces, team_namespace("n8", "blue"));
  EXPECT_EQ(cost(), "100 100 false");
  put_own(pod("shop", "more", "web", "10.0.0.3"));
  EXPECT_EQ(cost(), "0 0 true");
  put(input::policies, policy_object(R"({"ingress": [{"ports": [{"port": 1}], )" + from_red));
  EXPECT_EQ(cost(), "0 0 true");
  put(input::policies, policy_object(R"({"ingress": [{"from": [{"namespaceSelector": {}}]}]})", "elsewhere", "n9"));
  EXPECT_EQ(cost(), "0 0 false");
}

/// A policy with `count` rules; "#" in the rule stands for its number.
api::object_ptr policy_with_rules(int count, std::string_view rule, std::string_view name = "p") {
  std::string rules;
  for (int i = 1; i <= count; ++i)
    rules += (i == 1 ? "" : ",") + std::string(rule).replace(rule.find('#'), 1, std::to_string(i));
  return policy_object(R"({"ingress": [)" + rules + "]}", name);
}

constexpr std::string_view distinct_selector = R"({"from": [{"namespaceSelector": {},
  "podSelector": {"matchExpressions": [{"key": "k#", "operator": "DoesNotExist"}]}}], "ports": [{"port": 8080}]})";

TEST(planner_limits, a_namespace_above_a_limit_stays_isolated_and_others_keep_their_rules) {
  for (std::string_view rule : {distinct_selector, std::string_view(R"({"ports": [{"port": "n#"}]})"),
                                std::string_view(R"({"ports": [{"port": #}, {"port": 9000}]})"),
                                std::string_view(R"({"ports": [{"port": #}]})")}) {
    filtering_node node;
    node.plan = planner({.rules = 40, .sets = 10});
    node.put_own(pod("shop", "db", "db", db));
    node.put_own(pod("lab", "web", "web", web));
    for (auto* name : {"p", "q"})
      node.put(input::policies, policy_with_rules(50, rule, name));
    node.put(input::policies, policy_object(R"({"ingress": [{"from": [{"namespaceSelector": {}}]}]})", "p", "lab"));
    node.write();
    std::size_t rules = 0;
    for (auto& [id, written] : node.table->chains)
      rules += written.rules.size();
    EXPECT_EQ(rules, 1u + (rule.ends_with("#}]}") ? 40u : 10u)) << rule;
    EXPECT_LE(node.table->sets.size(), 12u) << rule;
    EXPECT_EQ(node.plan.limited(), (std::set<api::object_key>{{"shop", "p"}, {"shop", "q"}})) << rule;
    EXPECT_FALSE(node.allows(inbound, db, web, 50)) << rule;
    EXPECT_TRUE(node.allows(inbound, web, db)) << rule;
  }
}

TEST(planner_limits, selectors_times_pods_follows_the_number_of_pods) {
  filtering_node node;
  node.plan = planner({.elements = 100});
  node.put_own(pod("shop", "db", "db", db));
  node.put(input::policies, policy_with_rules(20, distinct_selector));
  node.write();
  EXPECT_EQ(node.table->sets.size(), 20u);
  for (int i = 0; i < 199; ++i)
    node.put(input::peers, pod("lab", std::to_string(i), "web", fmt::format("10.1.0.{}", i)));
  node.write();
  EXPECT_EQ(node.table->sets.size(), 1u);
  EXPECT_EQ(node.plan.limited().size(), 1u);
  EXPECT_TRUE(node.allows(inbound, db, "10.1.0.198"));
  for (int i = 0; i < 199; ++i)
    node.plan.put(input::peers, {"lab", std::to_string(i)}, nullptr);
  node.write();
  EXPECT_EQ(node.table->sets.size(), 20u);
  EXPECT_TRUE(node.plan.limited().empty());
}

TEST_F(planner_test, many_changes_end_where_a_fresh_start_does) {
  const std::string specs[] = {
      R"({"ingress": [{"from": [{"namespaceSelector": {"matchLabels": {"team": "red"}}}]}]})",
      R"({"podSelector": {"matchLabels": {"app": "db"}}, "egress": [{"ports": [{"port": "http"}]}]})",
      R"({"ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "web"}}}], "ports": [{"port": "http"}]}]})"};
  std::mt19937 chance(1);
  auto address = [](auto n) { return fmt::format("10.0.0.{}", n); };
  for (int step = 0; step < 300; ++step) {
    std::string ns = chance() % 2 ? "shop" : "lab", name = std::to_string(chance() % 3);
    auto what = static_cast<input>(chance() % 4);
    auto object = what == input::policies     ? policy_object(specs[chance() % 3], name, ns)
                  : what == input::namespaces ? team_namespace(ns, chance() % 2 ? "red" : "blue")
                                              : pod(ns, name, chance() % 2 ? "web" : "db", address(chance() % 4));
    plan.put(what, object->key(), chance() % 3 ? object : nullptr);
    if (chance() % 2) continue;
    write();
    filtering_node fresh;
    for (auto each : {input::policies, input::peers, input::own_pods, input::namespaces})
      for (auto& known : plan.objects(each))
        fresh.put(each, known);
    fresh.write();
    for (auto way : directions)
      for (int pair = 0; pair < 16; ++pair)
        ASSERT_EQ(allows(way, address(pair / 4), address(pair % 4)),
                  fresh.allows(way, address(pair / 4), address(pair % 4)))
            << "step " << step;
  }
}

} // namespace
} // namespace troupe::policies::network_policy

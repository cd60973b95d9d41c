#include "policies/controller_manager/node/node_eviction.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <set>

namespace troupe::policies::controllers {
namespace {

using namespace std::chrono_literals;

const api::group_resource nodes{"", "nodes"}, leases{"coordination.k8s.io", "leases"}, pods{"", "pods"};

/// Nodes k0, k1 … that renew their leases every ten seconds, one after the other, unless they are cut off.
struct node_eviction : testing::Test {
  world w;
  node_watch watch;
  eviction_rates rates;
  std::set<int> cut;
  int count = 0;
  api::time_point begin = w.now;

  void add(int n, const std::string& zone = {}, const std::string& labels = {}) {
    auto all = fmt::format("'topology.kubernetes.io/zone':'{}'{}", zone, labels);
    for (int i = 0; i < n; ++i, ++count)
      w.put(nodes, document(fmt::format("{{'metadata':{{'name':'k{}','labels':{{{}}}}},'spec':{{}},'status':"
                                        "{{'conditions':[{{'type':'Ready','status':'True'}}]}}}}",
                                        count, all)));
  }
  node_lifecycle_view view() { return {w.table(nodes), w.table(leases), w.table(pods)}; }
  void renew(int n) {
    auto name = fmt::format("k{}", n);
    auto lease = document("{'metadata':{'name':'" + name + "','namespace':'kube-node-lease'}}");
    lease["spec"] = json::object{{"renewTime", api::format_time(w.now)}};
    w.put(leases, lease);
    auto back = w.table(nodes).find({"", name});
    if (loss_taint(back->status()).empty()) return;
    w.edit(nodes, {"", name},
           [](json::object& body) { body["status"] = document("{'conditions':[{'type':'Ready','status':'True'}]}"); });
  }
  /// As the controller's actor does it each second.
  void pass(std::chrono::seconds time) {
    for (auto end = w.now + time; w.now < end; w.now += 1s) {
      auto second = (w.now - begin) / 1s;
      for (int n = 0; n < count; ++n) {
        if (!cut.contains(n) && (second + n) % 10 == 0) renew(n);
        api::object_key key{"", fmt::format("k{}", n)};
        watch.look(w.now, {});
        auto known = watch.health.find(key);
        watch.health[key] = observe(view(), key, known == watch.health.end() ? nullptr : &known->second, w.now);
        w.run(plan_node_lifecycle(view(), key, watch.health[key], w.now));
      }
      w.run(plan_node_eviction(view(), rates, watch, w.now));
    }
  }
  std::size_t given_up() {
    std::size_t out = 0;
    for (auto& node : w.table(nodes))
      out += is_given_up(*node);
    return out;
  }
  void cut_off(int from, int to) {
    for (int n = from; n < to; ++n)
      cut.insert(n);
  }
};

TEST_F(node_eviction, a_lost_node_is_given_up_and_taken_back) {
  add(3);
  pass(60s);
  cut = {1};
  pass(40s);
  EXPECT_EQ(given_up(), 0u);
  pass(15s);
  EXPECT_EQ(given_up(), 1u);
  auto& taint = w.table(nodes).find({"", "k1"})->spec().at("taints").as_array().back();
  EXPECT_EQ(api::string_at(taint, {"key"}), "node.kubernetes.io/unreachable");
  EXPECT_TRUE(api::parse_time(api::string_at(taint, {"timeAdded"})));
  cut.clear();
  pass(15s);
  EXPECT_EQ(given_up(), 0u);
}

TEST_F(node_eviction, two_of_three_are_given_up_one_after_the_other) {
  add(3);
  pass(60s);
  cut_off(1, 3);
  pass(52s);
  EXPECT_EQ(given_up(), 1u);
  pass(15s);
  EXPECT_EQ(given_up(), 2u);
}

TEST_F(node_eviction, a_cut_through_a_small_cluster_costs_no_node) {
  add(7);
  pass(60s);
  cut_off(2, 7);
  for (int i = 0; i < 60; ++i) {
    pass(10s);
    ASSERT_EQ(given_up(), 0u) << i;
  }
  EXPECT_EQ(watch.zones.at("").state, zone_state::partly_disrupted);
}

TEST_F(node_eviction, large_zones_go_on_slowly) {
  add(60);
  pass(60s);
  cut_off(10, 60);
  pass(250s);
  EXPECT_GE(given_up(), 2u);
  EXPECT_LE(given_up(), 3u);
}

TEST_F(node_eviction, a_lost_zone_is_given_up_at_the_usual_rate) {
  add(4, "a");
  add(4, "b");
  pass(60s);
  cut_off(4, 8);
  pass(120s);
  EXPECT_EQ(given_up(), 4u);
  EXPECT_EQ(watch.zones.at("/b").state, zone_state::fully_disrupted);
}

TEST_F(node_eviction, nothing_is_evicted_when_all_are_lost) {
  add(4);
  pass(60s);
  cut = {0};
  pass(60s);
  EXPECT_EQ(given_up(), 1u);
  cut_off(1, 4);
  pass(300s);
  EXPECT_EQ(given_up(), 0u) << "taints are taken back";
  EXPECT_TRUE(watch.all_disrupted);
  // One is back: the others have a full period of grace.
  cut = {2, 3};
  pass(45s);
  EXPECT_EQ(given_up(), 0u);
  pass(40s);
  EXPECT_EQ(given_up(), 2u);
}

TEST_F(node_eviction, a_new_holder_watches_first) {
  add(5);
  pass(60s);
  cut_off(1, 5);
  pass(48s); // The first of them are found silent, and then the controllers move.
  watch = {};
  pass(45s);
  EXPECT_EQ(given_up(), 0u);
  pass(300s);
  EXPECT_EQ(given_up(), 0u);
}

TEST_F(node_eviction, who_stood_still_has_seen_nothing) {
  add(3);
  pass(60s);
  w.now += 10min;
  w.run(plan_node_eviction(view(), rates, watch, w.now));
  pass(30s);
  for (auto& node : w.table(nodes))
    EXPECT_EQ(loss_taint(node->status()), "") << node->key().name;
}

TEST_F(node_eviction, excluded_nodes_do_not_count) {
  add(2);
  add(4, "", ",'node.kubernetes.io/exclude-disruption':''");
  pass(60s);
  cut_off(2, 6);
  pass(120s);
  EXPECT_EQ(given_up(), 4u);
}

} // namespace
} // namespace troupe::policies::controllers

#include "policies/controller_manager/replica_set/replica_set.hpp"
#include "policies/controller_manager/replica_set/replica_tally.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::controllers {
namespace {

const api::group_resource sets{"apps", "replicasets"}, pods{"", "pods"};
const api::object_key web{"n", "web"};

class replica_tally_test : public testing::Test {
protected:
  void SetUp() override {
    w.put(sets, document("{'apiVersion':'apps/v1','kind':'ReplicaSet','metadata':{'name':'web','namespace':'n'},"
                         "'spec':{'replicas':4,'selector':{'matchLabels':{'a':'b'}},"
                         "'template':{'metadata':{'labels':{'a':'b','c':'d'}},'spec':{}}}}"));
  }

  /// Tells the tally what has changed since the last call, as an informer would.
  plan plan_with_tally() {
    const auto& now = w.table(pods);
    for (const auto& pod : seen_)
      if (!now.find(pod->key())) tally_.pod_changed(pod.get(), nullptr);
    for (const auto& pod : now)
      if (const auto before = seen_.find(pod->key()); before != pod) tally_.pod_changed(before.get(), pod.get());
    seen_ = now;
    fast_passes += tally_.find(*w.table(sets).find(web)) ? 1 : 0;
    return plan_replica_set({w.table(sets), now, &tally_}, web, w.now);
  }

  void set(const api::group_resource& type, const api::object_key& key, std::initializer_list<std::string_view> path,
           const json::value& value) {
    w.edit(type, key, [&](json::object& body) { api::set_at(body, path, value); });
  }

  void change_something(std::mt19937& random) {
    const auto keys = w.keys(pods);
    const auto& pod = keys.at(random() % keys.size());
    const auto either = [&](const char* one, const char* other) { return random() % 2 == 0 ? one : other; };
    switch (random() % 12) {
    case 0:
      return w.remove(pods, pod);
    case 1:
      return set(pods, pod, {"metadata", "deletionTimestamp"}, json::value(api::format_time(w.now)));
    case 2:
      return set(pods, pod, {"status", "phase"}, either("Failed", "Running"));
    case 3:
      return set(pods, pod, {"metadata", "labels", either("a", "c")}, either("b", "d"));
    case 4:
      return set(pods, pod, {"metadata", "ownerReferences"}, json::array());
    case 5:
      return set(sets, web, {"spec", "replicas"}, 1 + random() % 6);
    case 6:
      return set(sets, web, {"spec", "minReadySeconds"}, random() % 4 == 0 ? 10 : 0);
    default:
      return set(pods, pod, {"status", "conditions"},
                 json::array{{{"type", "Ready"},
                              {"status", either("True", "False")},
                              {"lastTransitionTime", api::format_time(w.now)}}});
    }
  }

  world w;
  int fast_passes = 0;

private:
  replica_tally tally_;
  api::object_table seen_;
};

std::string text_of(const plan& p) {
  auto out = steps_of(p);
  for (const auto& steps : p.batches)
    for (const auto& s : steps)
      out += json::serialize(s.body);
  return out;
}

TEST_F(replica_tally_test, plans_equal_those_of_a_pass_over_all_pods) {
  std::mt19937 random(1);
  constexpr int rounds = 1500;
  for (int round = 0; round < rounds; ++round) {
    const auto expected = plan_replica_set({w.table(sets), w.table(pods)}, web, w.now);
    const auto got = plan_with_tally();
    ASSERT_EQ(text_of(got), text_of(expected)) << "round " << round;
    ASSERT_EQ(got.requeue_after, expected.requeue_after) << "round " << round;
    w.run(got);
    w.now += std::chrono::seconds(1);
    change_something(random);
  }
  EXPECT_GT(fast_passes, rounds / 3);
}

TEST_F(replica_tally_test, a_status_update_reads_no_pods) {
  w.run(plan_with_tally());
  replica_tally tally;
  w.run(plan_replica_set({w.table(sets), w.table(pods), &tally}, web, w.now));
  const auto key = w.keys(pods).front();
  const auto before = w.table(pods).find(key);
  set(pods, key, {"status", "conditions"}, json::array{{{"type", "Ready"}, {"status", "True"}}});
  tally.pod_changed(before.get(), w.table(pods).find(key).get());

  const api::object_table no_pods;
  w.run(plan_replica_set({w.table(sets), no_pods, &tally}, web, w.now));
  const auto& status = w.table(sets).find(web)->status();
  EXPECT_EQ(api::int_at(status, {"replicas"}), 4);
  EXPECT_EQ(api::int_at(status, {"availableReplicas"}), 1);
}

TEST_F(replica_tally_test, a_million_large_replicas_are_created_a_few_at_a_time) {
  set(sets, web, {"spec", "replicas"}, 1'000'000);
  set(sets, web, {"spec", "template", "metadata", "annotations", "a"}, json::string(200'000, 'x'));
  w.run(plan_with_tally());
  w.run(plan_with_tally());
  EXPECT_EQ(w.table(pods).size(), 10U);
  EXPECT_EQ(fast_passes, 1);
}

TEST_F(replica_tally_test, many_orphans_are_adopted_in_steps_and_not_replaced) {
  set(sets, web, {"spec", "replicas"}, 600);
  for (int i = 0; i < 600; ++i)
    w.put(pods, document("{'metadata':{'namespace':'n','labels':{'a':'b'},'name':'p" + std::to_string(i) + "'}}"));
  w.run(plan_with_tally());
  EXPECT_EQ(w.table(pods).without_controller("n").size(), 100U);
  w.run(plan_with_tally());
  EXPECT_TRUE(w.table(pods).without_controller("n").empty());
  EXPECT_EQ(w.table(pods).size(), 600U);
}

} // namespace
} // namespace troupe::policies::controllers

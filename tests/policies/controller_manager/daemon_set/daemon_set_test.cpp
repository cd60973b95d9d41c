#include "tests/policies/controller_manager/daemon_set/fixture.hpp"

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

struct daemon_set : daemon_set_fixture {};

TEST_F(daemon_set, each_node_gets_one_pod) {
  settle();
  EXPECT_EQ(pods(), "n1=1 n2=1 n3=1");
  EXPECT_EQ(told("Normal SuccessfulCreate Created pod: log-"), 3u);
  EXPECT_EQ(count("desiredNumberScheduled"), 3);
  EXPECT_EQ(count("currentNumberScheduled"), 3);
  EXPECT_EQ(count("numberUnavailable"), 3);
  start();
  settle();
  for (auto* field : {"numberReady", "numberAvailable", "updatedNumberScheduled"})
    EXPECT_EQ(count(field), 3) << field;
  add_node(4);
  settle();
  EXPECT_EQ(pods(), "n1=1 n2=1 n3=1 n4=1");
  w.remove(all_nodes, {"", "n4"});
  settle();
  EXPECT_EQ(pods(), "n1=1 n2=1 n3=1") << "nobody else takes a pod away that waits for a node that is gone";
}

TEST_F(daemon_set, the_number_of_passes_does_not_grow_with_a_large_cluster) {
  w.run(next()); // Writes the revision.
  const auto pods_per_pass = [&](int nodes) {
    for (int i = 4; i <= nodes; ++i)
      add_node(i);
    int creations = 0;
    const auto pass = next();
    for (const auto& steps : pass.batches)
      for (const auto& each : steps)
        creations += each.type == all_pods ? 1 : 0;
    return creations;
  };
  EXPECT_EQ(pods_per_pass(1000), 250);
  EXPECT_EQ(pods_per_pass(4000), 500);
}

TEST_F(daemon_set, taints_keep_new_pods_away_or_drive_all_out) {
  run_all();
  add_node(1, "{'key':'k','effect':'NoSchedule'}");
  add_node(2, "{'key':'k','effect':'NoExecute'}");
  run_all();
  EXPECT_EQ(pods(), "n1=1 n3=1");
  EXPECT_EQ(count("desiredNumberScheduled"), 1);
  EXPECT_EQ(count("numberMisscheduled"), 1);
  add_node(2);
  run_all();
  EXPECT_EQ(pods(), "n1=1 n2=1 n3=1");
}

TEST_F(daemon_set, an_update_replaces_pod_by_pod) {
  run_all();
  set_image("2");
  EXPECT_EQ(run_all(), 1) << "one node at a time is without";
  EXPECT_EQ(pods(), "n1=2 n2=2 n3=2");
  EXPECT_EQ(count("observedGeneration"), 2);
  set_spec([](json::object& spec) {
    spec["updateStrategy"] = document("{'type':'RollingUpdate','rollingUpdate':{'maxUnavailable':0,'maxSurge':2}}");
  });
  set_image("3");
  EXPECT_EQ(run_all(), 0) << "no node is without";
  EXPECT_EQ(pods(), "n1=3 n2=3 n3=3");
  set_spec([](json::object& spec) { spec["updateStrategy"] = document("{'type':'OnDelete'}"); });
  set_image("1");
  run_all();
  EXPECT_EQ(pods(), "n1=3 n2=3 n3=3");
  EXPECT_EQ(count("updatedNumberScheduled"), 0);
  w.remove(all_pods, w.keys(all_pods).front());
  run_all();
  EXPECT_EQ(count("updatedNumberScheduled"), 1);
  EXPECT_EQ(w.table(revisions_type).size(), 3u);
}

TEST_F(daemon_set, pods_that_fail_are_replaced_ever_more_slowly) {
  w.remove(all_nodes, {"", "n2"});
  w.remove(all_nodes, {"", "n3"});
  settle();
  std::vector<std::int64_t> pauses;
  for (int i = 0; i < 4; ++i) {
    start("Failed");
    auto begin = w.now;
    for (auto p = next(); told("Warning FailedDaemonPod") == static_cast<std::size_t>(i); p = next()) {
      w.run(p);
      if (p.requeue_after) w.now += *p.requeue_after;
    }
    pauses.push_back(std::chrono::duration_cast<std::chrono::seconds>(w.now - begin).count());
    settle();
  }
  EXPECT_EQ(pauses, (std::vector<std::int64_t>{0, 1, 2, 4}));
  EXPECT_EQ(pods(), "n1=1");
}

TEST_F(daemon_set, of_several_pods_on_a_node_the_oldest_stays) {
  run_all();
  auto first = w.keys(all_pods).front();
  w.now += 1min;
  auto copy = editable(*w.table(all_pods).find(first));
  for (auto* member : {"uid", "creationTimestamp", "ownerReferences"})
    copy["metadata"].as_object().erase(member);
  copy["metadata"].as_object()["name"] = "another";
  w.put(all_pods, std::move(copy));
  run_all();
  EXPECT_EQ(w.table(all_pods).size(), 3u);
  EXPECT_TRUE(w.table(all_pods).find(first));
}

TEST_F(daemon_set, what_it_selects_is_its_own) {
  run_all();
  auto before = w.keys(all_pods);
  auto abandon = [&](const api::group_resource& type) {
    for (auto& key : w.keys(type))
      w.edit(type, key, [](json::object& body) { body["metadata"].as_object().erase("ownerReferences"); });
  };
  abandon(all_pods);
  abandon(revisions_type);
  run_all();
  EXPECT_EQ(w.keys(all_pods), before) << "orphans are adopted";
  EXPECT_EQ(w.table(revisions_type).size(), 1u);
  w.edit(all_pods, before.front(), [](json::object& body) { body["metadata"].at("labels").as_object()["a"] = "c"; });
  run_all();
  EXPECT_EQ(w.table(all_pods).size(), 4u);
  EXPECT_FALSE(w.table(all_pods).find(before.front())->controller_owner());
}

TEST_F(daemon_set, a_pod_counts_as_available_after_a_while) {
  set_spec([](json::object& spec) { spec["minReadySeconds"] = 10; });
  settle();
  start();
  settle();
  EXPECT_EQ(count("numberReady"), 3);
  EXPECT_EQ(count("numberAvailable"), 0);
  auto p = next();
  ASSERT_TRUE(p.requeue_after);
  w.now += p.requeue_after.value_or(0s);
  settle();
  EXPECT_EQ(count("numberAvailable"), 3);
}

TEST_F(daemon_set, a_failure_is_told_and_the_status_is_written_all_the_same) {
  w.failures[all_pods] = "no";
  w.run(next());
  w.run(next());
  EXPECT_EQ(w.events, (std::vector<std::string>{"Warning FailedCreate Error creating: no"}));
  EXPECT_EQ(count("desiredNumberScheduled"), 3);
}

} // namespace

} // namespace troupe::policies::controllers

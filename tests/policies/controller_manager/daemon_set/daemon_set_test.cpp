#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/daemon_set/daemon_set.hpp"
#include "policies/controller_manager/daemon_set/daemon_set_index.hpp"
#include "policies/controller_manager/daemon_set/daemon_set_pod.hpp"
#include "policies/framework/controller/condition.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

const api::group_resource all_nodes{"", "nodes"}, all_pods{"", "pods"};
const api::object_key log{"n", "log"};

struct daemon_set : testing::Test {
  world w;
  daemon_backoff backoff;

  void SetUp() override {
    w.put(daemon_sets_type,
          document("{'apiVersion':'apps/v1','kind':'DaemonSet','metadata':{'name':'log','namespace':'n'},'spec':{"
                   "'selector':{'matchLabels':{'a':'b'}},'updateStrategy':{'type':'RollingUpdate','rollingUpdate':"
                   "{'maxUnavailable':1,'maxSurge':0}},'revisionHistoryLimit':10,'template':{'metadata':{'labels':"
                   "{'a':'b'}},'spec':{'containers':[{'name':'c','image':'1'}]}}}}"));
    for (int i = 1; i <= 3; ++i)
      add_node(i);
  }
  void add_node(int number, std::string_view taint = "") {
    w.put(all_nodes, document(fmt::format("{{'metadata':{{'name':'n{}'}},'spec':{{'taints':[{}]}}}}", number, taint)));
  }
  plan next() {
    return plan_daemon_set({w.table(daemon_sets_type), w.table(all_pods), w.table(all_nodes), w.table(revisions_type)},
                           log, backoff, w.now);
  }
  /// Until nothing is to be done; no pod changes by itself.
  void settle() {
    for (int i = 0; i < 50; ++i) {
      auto p = next();
      if (p.batches.empty()) return;
      w.run(p);
    }
    FAIL() << "there is no end";
  }
  /// What scheduler and kubelet do: pods start where they are pinned to.
  void start(std::string_view phase = "Running") {
    for (auto& key : w.keys(all_pods)) {
      auto pod = w.table(all_pods).find(key);
      if (!api::string_at(pod->status(), {"phase"}).empty()) continue;
      w.edit(all_pods, key, [&](json::object& body) {
        body["spec"].as_object()["nodeName"] = target_node_of(*pod);
        body["status"] = json::object{{"phase", phase}};
        if (phase == "Running") set_condition(body["status"].as_object(), {"Ready", "True", "", ""}, w.now);
      });
    }
  }
  /// The same until all is as it shall be. Gives the most pods that were missing or not ready on the way.
  int run_all() {
    int worst = 0;
    for (int i = 0; i < 100; ++i) {
      auto p = next();
      if (p.batches.empty()) return worst;
      w.run(p);
      std::set<std::string_view> up;
      for (auto& pod : w.table(all_pods))
        if (api::string_at(pod->status(), {"phase"}) == "Running") up.insert(target_node_of(*pod));
      worst = std::max(worst, static_cast<int>(w.table(all_nodes).size() - up.size()));
      start();
    }
    ADD_FAILURE() << "there is no end";
    return worst;
  }
  void set_spec(const std::function<void(json::object&)>& how) {
    w.edit(daemon_sets_type, log, [&](json::object& body) { how(body["spec"].as_object()); });
  }
  void set_image(std::string_view image) {
    set_spec(
        [&](json::object& spec) { spec["template"].at("spec").at("containers").at(0).as_object()["image"] = image; });
  }
  /// "n1=1 n2=1": nodes and images.
  std::string pods() {
    std::multiset<std::string> all;
    for (auto& pod : w.table(all_pods))
      all.insert(
          fmt::format("{}={}", target_node_of(*pod), api::string_at(pod->spec().at("containers").at(0), {"image"})));
    std::string out;
    for (auto& each : all)
      out += (out.empty() ? "" : " ") + each;
    return out;
  }
  std::int64_t count(std::string_view field) {
    return api::int_at(w.table(daemon_sets_type).find(log)->status(), {field});
  }
  std::size_t told(std::string_view event) {
    return static_cast<std::size_t>(
        std::ranges::count_if(w.events, [&](auto& e) { return e.find(event) != std::string::npos; }));
  }
};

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

struct indexed_daemon_set : daemon_set {
  daemon_nodes* known() { return index.find(*w.table(daemon_sets_type).find(log)); }

  /// Reports all changes since the last call to the index, as the controller does.
  plan next_with_index() {
    const auto report = [](api::object_table& seen, const api::object_table& current, const auto& changed) {
      for (const auto& each : seen)
        if (!current.find(each->key())) changed(each.get(), nullptr);
      for (const auto& each : current)
        if (const auto before = seen.find(each->key()); before != each) changed(before.get(), each.get());
      seen = current;
    };
    report(seen_pods, w.table(all_pods), [&](const api::object* a, const api::object* b) { index.pod_changed(a, b); });
    report(seen_nodes, w.table(all_nodes), [&](const api::object* before, const api::object* after) {
      if (known()) known()->node_changed(std::string((after ? after : before)->name()));
    });
    incremental_passes += known() ? 1 : 0;
    return plan_daemon_set({w.table(daemon_sets_type), seen_pods, seen_nodes, w.table(revisions_type), &index}, log,
                           index_backoff, w.now);
  }

  void run_and_compare() {
    const auto text_of = [](const plan& p) {
      auto out = fmt::format("{} {} {}", steps_of(p), p.reason, p.events.size());
      for (const auto& steps : p.batches)
        for (const auto& each : steps)
          out += json::serialize(each.body);
      return out;
    };
    const auto expected = next(), actual = next_with_index();
    ASSERT_EQ(text_of(actual), text_of(expected));
    ASSERT_EQ(actual.requeue_after, expected.requeue_after);
    w.run(actual);
  }

  void change_pod(std::initializer_list<std::string_view> path, const json::value& value) {
    if (const auto keys = w.keys(all_pods); !keys.empty())
      w.edit(all_pods, keys[random() % keys.size()], [&](json::object& body) { api::set_at(body, path, value); });
  }

  void change_spec() {
    set_image(std::to_string(random() % 3));
    set_spec([&](json::object& spec) {
      spec["minReadySeconds"] = random() % 3;
      spec["revisionHistoryLimit"] = random() % 2;
      api::set_at(spec, {"updateStrategy", "type"}, random() % 5 == 0 ? "OnDelete" : "RollingUpdate");
      api::set_at(spec, {"updateStrategy", "rollingUpdate"},
                  json::object{{"maxSurge", random() % 2}, {"maxUnavailable", random() % 2 == 0 ? "1%" : "40%"}});
    });
  }

  void change_something() {
    const auto node = static_cast<int>(random() % 10);
    switch (random() % 30) {
    case 0:
      return change_spec();
    case 1:
      return add_node(node, "{'key':'k','effect':'NoSchedule'}");
    case 2:
      return add_node(node, "{'key':'k','effect':'NoExecute'}");
    case 3:
      return w.table(all_nodes).erase({"", fmt::format("n{}", node)});
    case 4:
      return change_pod({"status", "phase"}, "Failed");
    case 5:
      return change_pod({"status"}, json::object());
    case 6:
      return change_pod({"metadata", "labels", "a"}, random() % 2 == 0 ? "b" : "c");
    case 7:
      return change_pod({"metadata", "ownerReferences"}, json::array());
    case 8:
      return change_pod({"metadata", "deletionTimestamp"}, json::value(api::format_time(w.now)));
    default:
      break;
    }
    if (random() % 2 == 0) return add_node(node);
    for (const auto& key : w.keys(all_pods))
      if (w.table(all_pods).find(key)->deleting()) w.table(all_pods).erase(key);
    start();
  }

  std::mt19937 random{1};
  daemon_index index;
  daemon_backoff index_backoff;
  api::object_table seen_pods, seen_nodes;
  int incremental_passes = 0;
};

TEST_F(indexed_daemon_set, plans_equal_those_of_a_pass_over_all_nodes) {
  constexpr int rounds = 1500;
  for (int round = 0; round < rounds; ++round) {
    ASSERT_NO_FATAL_FAILURE(run_and_compare()) << "round " << round;
    change_something();
    w.now += 1s;
  }
  EXPECT_GT(incremental_passes, rounds / 2);
}

TEST_F(indexed_daemon_set, a_rolling_update_reads_only_the_nodes_that_it_changes) {
  for (int i = 4; i <= 600; ++i)
    add_node(i);
  for (int round = 0; round < 12; ++round) {
    if (round == 6) set_image("2");
    start();
    ASSERT_NO_FATAL_FAILURE(run_and_compare());
  }
  (void)next_with_index();
  ASSERT_NE(known(), nullptr);
  const auto selected = known()->select(seen_nodes, seen_pods, 250, w.now);
  EXPECT_LE(selected.nodes.size(), 2U);
  EXPECT_GT(selected.omitted.outdated, 590);
  EXPECT_GT(selected.omitted.available, 0);
}

} // namespace

} // namespace troupe::policies::controllers

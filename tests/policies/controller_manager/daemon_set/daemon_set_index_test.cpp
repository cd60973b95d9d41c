#include "policies/controller_manager/daemon_set/daemon_set_index.hpp"
#include "tests/policies/controller_manager/daemon_set/fixture.hpp"
#include <random>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

struct indexed_daemon_set : daemon_set_fixture {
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

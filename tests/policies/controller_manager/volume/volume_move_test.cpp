#include "policies/api/storage/local_volume.hpp"
#include "policies/controller_manager/volume/persistent_volume.hpp"
#include "policies/volumes/move_group.hpp"
#include "tests/policies/controller_manager/storage_world.hpp"

namespace troupe::policies::controllers {
namespace {

/// Has the claims "a" and "b" on the node n1.
struct volume_move_test : testing::Test, storage_world {
  volumes::volume_move record{"1f", "n1", "n2"};
  std::vector<std::string> requests;

  volume_move_test() {
    put(nodes_type, document("{'metadata':{'name':'n2'},'status':{'conditions':[{'type':'Ready','status':'True'}]}}"));
    for (const auto* name : {"a", "b"}) {
      claim(name, "1Gi", ",'storageClassName':'local'");
      choose_node(name, "n1");
      settle();
      record.volumes.push_back(provisioned(name));
    }
  }
  api::object_ptr at(std::size_t index) { return table(volumes_type).find({"", record.volumes[index]}); }
  api::object_ptr target() { return table(nodes_type).find({"", "n2"}); }
  void stop_pods() {
    record.phase = volumes::volume_move::stage::stopping;
    for (const auto& name : record.volumes)
      edit(volumes_type, {"", name}, [&](json::object& body) { volumes::set_move(body, record); });
  }
  void commit() {
    edit(volumes_type, at(0)->key(), [&](json::object& body) { volumes::commit_move(body, record, *target()); });
  }
  /// Returns each volume's node and state. The second volume lags as far as it can.
  std::string reconcile() {
    for (const std::size_t index : {0, 0, 0, 0, 1, 1, 1, 1, 0}) {
      if (!volumes::is_moving(*at(index))) continue;
      const auto next = plan_volume_move(view(), at(index), now);
      for (const auto& steps : next.batches)
        if (const auto& first = steps.front(); !first.node.empty() && !lost_nodes.contains(first.node))
          requests.push_back((first.what == action::make_volume ? "show " : "delete ") + first.node);
      run(next);
    }
    const auto state = [](const api::object& each) {
      const bool blocked = json::serialize(each.spec()).find("/moving") != std::string::npos;
      return fmt::format("{}{}{}", volumes::node_of(each), volumes::is_moving(each) ? " moving" : "",
                         blocked ? " blocked" : "");
    };
    return state(*at(0)) + ", " + state(*at(1));
  }
  cluster::move_group group(std::string_view spec, bool owned = true, bool force = false) {
    const auto pod = api::object::make(document(fmt::format(
        "{{'metadata':{{'name':'p','namespace':'n','ownerReferences':[{{'controller':{}}}]}},'spec':{{'nodeName':'n1',"
        "'volumes':[{{'persistentVolumeClaim':{{'claimName':'a'}}}},{{'persistentVolumeClaim':{{'claimName':'b'}}}}]"
        "{}}}}}",
        owned, spec)));
    return cluster::group_to_move(at(0), {{at(0), at(1)}, {pod}, target(), force});
  }
};

TEST_F(volume_move_test, an_abandoned_move_is_rolled_back) {
  stop_pods();
  EXPECT_EQ(reconcile(), "n1 moving blocked, n1 moving blocked");
  now += std::chrono::minutes(1);
  stop_pods(); // This renews the move.
  reconcile();
  now += std::chrono::minutes(1);
  EXPECT_EQ(reconcile(), "n1 moving blocked, n1 moving blocked");
  now += std::chrono::minutes(1);
  EXPECT_EQ(reconcile(), "n1, n1");
  EXPECT_EQ(requests, (std::vector<std::string>{"show n1", "show n1", "delete n2", "delete n2"}));
  EXPECT_TRUE(told("VolumeMoveRolledBack"));
}

TEST_F(volume_move_test, one_commit_moves_all_volumes_and_the_source_outlives_a_lost_target) {
  stop_pods();
  commit();
  lost_nodes = {"n2"};
  now += std::chrono::hours(1);
  EXPECT_EQ(reconcile(), "n2 moving blocked, n2 moving blocked");
  EXPECT_TRUE(requests.empty());
  EXPECT_TRUE(told("VolumeMoveStuck"));
  lost_nodes = {"n1"};
  EXPECT_EQ(reconcile(), "n2 moving, n2 moving");
  lost_nodes.clear();
  EXPECT_EQ(reconcile(), "n2, n2");
  EXPECT_EQ(requests, (std::vector<std::string>{"show n2", "show n2", "delete n1", "delete n1"}));
}

TEST_F(volume_move_test, the_volumes_of_a_pod_move_together_if_it_can_follow) {
  const auto rejected = [](const auto& found, std::string_view prefix) {
    return !found.movable && found.movable.error().message().starts_with(prefix);
  };
  EXPECT_EQ(group("").volumes.size(), 2U);
  EXPECT_TRUE(group("").movable);
  EXPECT_TRUE(rejected(group("", false), "pod p has no controller"));
  EXPECT_TRUE(group("", false, true).movable);
  EXPECT_TRUE(rejected(group(",'nodeSelector':{'a':'b'}"), "pod p has a node selector"));
  EXPECT_TRUE(rejected(group(",'containers':[{'resources':{'requests':{'cpu':'1'}}}]"), "pod p requests"));
  stop_pods();
  EXPECT_TRUE(rejected(group("", true, true), "an earlier move"));
}

} // namespace
} // namespace troupe::policies::controllers

#include "policies/scheduler/plugins/volume_binding.hpp"
#include "tests/policies/scheduler/storage_town.hpp"

namespace troupe::policies::scheduling {
namespace {

using volume_binding_test = storage_town;

TEST_F(volume_binding_test, a_pod_goes_to_its_volume) {
  add_volume("v", "b1");
  add_claim("c", "disks", "v");
  EXPECT_EQ(place(user("p", "c")), "b1");
  all.erase_node("b1");
  EXPECT_EQ(place(user("p", "c")), "0/2 nodes are available: 2 node(s) had volume node affinity conflict.");
}

TEST_F(volume_binding_test, a_free_volume_is_chosen_with_its_node) {
  add_claim("c", "disks");
  EXPECT_EQ(place(user("p", "c")),
            "0/3 nodes are available: 3 node(s) didn't find available persistent volumes to bind.");
  add_volume("v", "a2");
  auto p = user("p", "c");
  EXPECT_EQ(place(p), "a2");
  auto choices = choose_volumes({*p, all, {}, {}}, *all.find("a2"));
  ASSERT_TRUE(choices && choices->size() == 1);
  EXPECT_EQ(choices.value().front().volume->name(), "v");
  EXPECT_FALSE(claims_bound(*p, all.storage));
}

TEST_F(volume_binding_test, a_node_that_was_chosen_stays_chosen) {
  add_claim("c", "local", "", "ReadWriteOnce", "b1");
  EXPECT_EQ(place(user("p", "c")), "b1");
}

TEST_F(volume_binding_test, a_volume_is_made_where_its_driver_has_room) {
  add_class("roomy", "d", "WaitForFirstConsumer");
  all.storage.drivers.put(api::object::make(
      {{"metadata", api::json::object{{"name", "d"}}}, {"spec", api::json::object{{"storageCapacity", true}}}}));
  all.storage.claims.put(api::object::make(
      {{"metadata", {{"name", "c"}, {"namespace", "default"}}},
       {"spec", {{"storageClassName", "roomy"}, {"resources", from_json(R"({"requests":{"storage":"1Gi"}})")}}}}));
  EXPECT_EQ(place(user("p", "c")), "0/3 nodes are available: 3 node(s) did not have enough free storage.");
  all.storage.capacities.put(api::object::make({{"metadata", {{"name", "x"}, {"namespace", "kube-system"}}},
                                                {"storageClassName", "roomy"},
                                                {"capacity", "2Gi"},
                                                {"nodeTopology", from_json(R"({"matchLabels":{"host":"b1"}})")}}));
  EXPECT_EQ(place(user("p", "c")), "b1");
}

TEST_F(volume_binding_test, events_about_its_claims_help) {
  auto plugin = volume_binding::make();
  add_claim("c", "local");
  add_claim("d", "local");
  auto about = [&](std::string_view name) {
    auto claim = all.storage.claims.find({"default", std::string(name)});
    return plugin.hint(*user("p", "c"), {cluster_event::kind::storage_changed, nullptr, nullptr, claim.get()});
  };
  EXPECT_TRUE(about("c"));
  EXPECT_FALSE(about("d"));
}

TEST_F(volume_binding_test, the_score_is_the_share_of_capacity_that_stays_free) {
  const auto object = [](std::string_view body) { return api::object::make(from_json(body).as_object()); };
  add_class("roomy", "d", "WaitForFirstConsumer");
  all.storage.drivers.put(object(R"({"metadata":{"name":"d"},"spec":{"storageCapacity":true}})"));
  all.storage.claims.put(object(R"({"metadata":{"name":"c","namespace":"default"},
    "spec":{"storageClassName":"roomy","resources":{"requests":{"storage":"1Gi"}}}})"));
  all.storage.capacities.put(object(R"({"metadata":{"name":"all"},"storageClassName":"roomy","capacity":"2Gi",
    "nodeTopology":{}})"));
  all.storage.capacities.put(object(R"({"metadata":{"name":"big"},"storageClassName":"roomy","capacity":"4Gi",
    "nodeTopology":{"matchLabels":{"host":"b1"}}})"));
  const auto p = user("p", "c");
  const cycle c{*p, all, {}, {}};
  EXPECT_EQ(volume_binding::make().score(c, *all.find("a2")), 50);
  EXPECT_EQ(volume_binding::make().score(c, *all.find("b1")), 75);
}

} // namespace
} // namespace troupe::policies::scheduling

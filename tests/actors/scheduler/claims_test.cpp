#include "tests/actors/scheduler/fixture.hpp"

namespace troupe::actors::scheduler {
namespace {

using namespace std::chrono_literals;

/// A pod with a claim whose class makes volumes on the pod's node.
struct scheduler_claims_test : scheduler_test {
  static api::object_ptr claim(int revision, std::string_view node, bool bound) {
    api::json::object notes;
    if (!node.empty()) notes["volume.kubernetes.io/selected-node"] = node;
    if (bound) notes["pv.kubernetes.io/bind-completed"] = "yes";
    return api::object::make(
        {{"apiVersion", "v1"},
         {"kind", "PersistentVolumeClaim"},
         {"metadata", {{"name", "c"}, {"namespace", "default"}, {"uid", "cu"}, {"annotations", notes}}},
         {"spec", {{"storageClassName", "local"}, {"volumeName", bound ? "v" : ""}}}},
        revision);
  }
  void begin() {
    start_empty();
    auto type = api::object::make({{"metadata", api::json::object{{"name", "local"}}},
                                   {"provisioner", "local.troupe.dev"},
                                   {"volumeBindingMode", "WaitForFirstConsumer"}});
    tell("storageclasses", {{{}, type}}, true);
    tell("persistentvolumes", {{{}, api::object::make({{"metadata", api::json::object{{"name", "v"}}}})}}, true);
    for (auto* resource : {"csinodes", "csidrivers", "csistoragecapacities"})
      tell(resource, {}, true);
    tell("persistentvolumeclaims", {{{}, claim(1, "", false)}}, true);
    tell("nodes", {{{}, node("n1", "4")}});
    tell("pods", {{{}, pod("db", spec)}});
  }
  [[nodiscard]] std::string chosen() const {
    for (auto& c : log.calls)
      if (c.resource == "persistentvolumeclaims") return c.name + " " + c.body;
    return "";
  }
  const std::string spec =
      R"({"volumes":[{"name":"d","persistentVolumeClaim":{"claimName":"c"}}],"containers":[{"resources":{"requests":{"cpu":"3"}}}]})";
};

TEST_F(scheduler_claims_test, the_pod_is_bound_when_its_claims_are) {
  begin();
  EXPECT_NE(chosen().find(R"("volume.kubernetes.io/selected-node":"n1")"), std::string::npos) << chosen();
  EXPECT_EQ(bindings(), strings{});
  tell("pods", {{{}, pod("other", wants("3"))}});
  EXPECT_EQ(bindings(), strings{}) << "the room is taken";
  tell("persistentvolumeclaims", {{{}, claim(2, "n1", false)}});
  EXPECT_EQ(bindings(), strings{});
  tell("persistentvolumeclaims", {{{}, claim(3, "n1", true)}});
  EXPECT_EQ(bindings(), (strings{"db->n1"}));
}

TEST_F(scheduler_claims_test, a_new_long_list_of_claims_keeps_the_reservation) {
  begin();
  informer::update list{{"", "persistentvolumeclaims"}, true, 2, {}, api::object_table()};
  for (std::size_t i = 0; i < informer::update_backlog::slice_size; ++i)
    list.changes.push_back({{}, api::object::make({{"metadata", {{"name", std::to_string(i)}}}})});
  list.changes.push_back({{}, claim(2, "n1", false)});
  for (const auto& c : list.changes)
    list.all->put(c.after);
  actors::notify(placer, changed_atom::value, share(std::move(list)));
  run();
  EXPECT_EQ(messages("FailedScheduling"), strings{});
}

TEST_F(scheduler_claims_test, a_node_that_is_given_up_gives_the_room_back) {
  begin();
  tell("persistentvolumeclaims", {{{}, claim(2, "n1", false)}});
  tell("persistentvolumeclaims", {{{}, claim(3, "", false)}});
  EXPECT_EQ(messages("FailedScheduling").size(), 1U);
  tell("pods", {{{}, pod("other", wants("3"))}});
  EXPECT_EQ(bindings(), (strings{"other->n1"}));
}

TEST_F(scheduler_claims_test, a_reservation_that_times_out_is_reported) {
  begin();
  sched.advance_time(scheduler_config().claims_timeout);
  run();
  EXPECT_EQ(messages("FailedScheduling"), strings{"binding rejected: timed out waiting for the condition"});
  EXPECT_EQ(bindings(), strings{});
}

} // namespace
} // namespace troupe::actors::scheduler

#include "policies/framework/controller/loop_guard.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

using namespace std::chrono_literals;

struct loop_guard_test : testing::Test {
  static api::object_ptr owner_at(int generation) {
    return api::object::make({{"metadata", {{"name", "web"}, {"uid", "1"}, {"generation", generation}}}});
  }
  static api::object_ptr pod_in(const char* phase, std::int64_t revision = 1) {
    return api::object::make({{"metadata", {{"name", "p"}, {"creationTimestamp", "1970-01-01T00:00:00Z"}}},
                              {"status", {{"phase", phase}, {"reason", "SysctlForbidden"}}}},
                             revision);
  }
  step status_write(int value) const { return update_status({"apps", "replicasets"}, *owner, {{"replicas", value}}); }

  /// Runs a pass 100 ms after the previous one, and returns the number of steps that it performed.
  std::size_t reconcile(const std::vector<step>& steps) {
    now += 100ms;
    plan next;
    for (const auto& each : steps)
      next.then(each);
    found = guard.throttle(*owner, next, now);
    EXPECT_TRUE(!found || next.requeue_after) << "the controller must come back to clear the problem";
    for (const auto& each : next.batches)
      guard.written(*owner, each.front(), now);
    return next.batches.size();
  }

  loop_guard guard;
  api::object_ptr owner = owner_at(1);
  queueing::instant now{};
  std::optional<health::problem> found;
  const step new_pod = create({"", "pods"}, {{"metadata", {{"generateName", "web-"}}}});
};

TEST_F(loop_guard_test, a_write_that_keeps_being_undone_slows_down_but_a_new_value_does_not_wait) {
  std::size_t writes = 0;
  for (int i = 0; i < 600; ++i)
    writes += reconcile({status_write(1)});
  EXPECT_GT(writes, 12U);
  EXPECT_LT(writes, 20U);
  EXPECT_EQ(found.value().reason, "WriteConflict");
  EXPECT_EQ(reconcile({status_write(2)}), 1U);
}

TEST_F(loop_guard_test, a_busy_workload_is_not_a_loop) {
  for (int i = 0; i < 100; ++i) {
    guard.pod_changed(*owner, *pod_in("Running"), pod_in("Failed").get(), 0, api::time_point(1h));
    ASSERT_EQ(reconcile({new_pod, status_write(i % 2)}), 2U);
  }
  EXPECT_FALSE(found);
}

TEST_F(loop_guard_test, pods_that_fail_or_vanish_at_once_are_replaced_slowly_until_the_spec_changes) {
  for (const auto& end : {pod_in("Failed"), api::object_ptr()}) {
    std::size_t created = 0;
    for (int i = 0; i < 600; ++i) {
      guard.pod_changed(*owner, *pod_in("Pending", i + 1), end.get(), i + 1, api::time_point(1s));
      created += reconcile({new_pod});
    }
    EXPECT_LT(created, 20U);
    EXPECT_EQ(found.value().reason, "PodsKeepFailing");
    EXPECT_EQ(reconcile({new_pod, status_write(0)}), 1U) << "the status stays current";
    EXPECT_FALSE(found.value().cause.ends_with(": "));
    auto scaled = editable(*owner_at(static_cast<int>(owner->generation()) + 1));
    api::set_at(scaled, {"spec", "replicas"}, owner->generation());
    owner = api::object::make(scaled);
    EXPECT_EQ(reconcile({new_pod}), 1U);
    EXPECT_FALSE(found);
  }
}

TEST_F(loop_guard_test, deleting_many_new_pods_once_is_not_a_loop) {
  for (int i = 1; i <= 50; ++i) {
    guard.pod_changed(*owner, *pod_in("Pending", i), nullptr, 50 + i, api::time_point(1s));
    ASSERT_EQ(reconcile({new_pod}), 1U);
  }
  EXPECT_FALSE(found);
}

TEST_F(loop_guard_test, pods_that_never_match_the_selector_are_a_loop) {
  auto owned = editable(*pod_in("Pending"));
  api::set_at(owned, {"metadata", "ownerReferences"}, json::parse(R"([{"uid":"1","controller":true}])"));
  for (int i = 1; i <= 20; ++i) {
    guard.pod_changed(*owner, *api::object::make(owned, i), pod_in("Pending").get(), i, api::time_point(1s));
    reconcile({new_pod});
  }
  EXPECT_EQ(found.value().reason, "PodsKeepFailing");
}

TEST_F(loop_guard_test, a_new_name_or_status_does_not_hide_a_repeat) {
  const api::group_resource sets{"apps", "replicasets"}, slices{"discovery.k8s.io", "endpointslices"};
  for (std::size_t kind = 0; kind < 3; ++kind) {
    guard = {};
    for (int i = 0; i < 20; ++i) {
      const std::vector writes{create(sets, {{"metadata", {{"name", std::to_string(i)}}}}),
                               create(slices, {{"metadata", {{"generateName", "web-"}}}}),
                               update(sets, {{"metadata", {{"name", "r"}}}, {"status", {{"observedGeneration", i}}}})};
      reconcile({writes[kind]});
    }
    EXPECT_TRUE(found) << kind;
  }
}

TEST_F(loop_guard_test, fields_that_a_write_only_carries_along_do_not_hide_a_repeat) {
  for (const auto* subresource : {"", "status"}) {
    guard = {};
    for (int i = 0; i < 20; ++i) {
      owner = owner_at(i);
      auto body = editable(*owner);
      api::set_at(body, {"metadata", "labels", "tick"}, json::value(std::to_string(i)));
      const auto before = api::object::make(body);
      api::set_at(body, {"metadata", "annotations", "revision"}, "1");
      api::set_at(body, {"status", "observedGeneration"}, i);
      auto write = update({"apps", "deployments"}, body, subresource);
      write.before = before;
      reconcile({write});
    }
    EXPECT_TRUE(found) << subresource;
  }
}

TEST_F(loop_guard_test, releasing_quota_and_handing_over_ready_pods_are_not_loops) {
  auto ready = editable(*pod_in("Running"));
  api::set_at(ready, {"metadata", "ownerReferences"}, json::parse(R"([{"uid":"1","controller":true}])"));
  api::set_at(ready, {"status", "conditions"}, json::parse(R"([{"type":"Ready","status":"True"}])"));
  for (int i = 1; i <= 30; ++i) {
    guard.pod_changed(*owner, *api::object::make(ready, i), pod_in("Running").get(), i, api::time_point(1s));
    ASSERT_EQ(reconcile({new_pod, update_status({"", "resourcequotas"}, *owner, {{"used", 0}})}), 2U);
  }
  EXPECT_FALSE(found);
}

} // namespace
} // namespace troupe::policies::controllers

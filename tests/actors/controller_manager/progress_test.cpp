#include "actors/controller_manager/bindings.hpp"
#include "actors/controller_manager/garbage.hpp"
#include "tests/support/api_fixture.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::controller {
namespace {

using namespace std::chrono_literals;

struct controller_progress_test : api_fixture {
  controller_progress_test() {
    start_api();
    start(service_account());
  }
  void start(binding kind) {
    own(sys.spawn(controller, std::move(kind), env, dir, controller_config{}));
    pass(500ms);
  }
  void create_replica_set(const std::string& account) {
    const auto body = object(R"({"apiVersion":"apps/v1","kind":"ReplicaSet","metadata":{"name":"r","namespace":"a"},
      "spec":{"selector":{"matchLabels":{"x":"y"}},"template":{"metadata":{"labels":{"x":"y"}},
      "spec":{"containers":[{"name":"m","image":"i:1"}],"serviceAccountName":")" +
                             account + R"("}}}})");
    ASSERT_EQ(call(apiserver::create(apiserver::admin(), sets, body)).code, 201);
    start(replica_set());
  }
  auto all_pods() { return call(apiserver::list(apiserver::admin(), pods, "a")).items; }
  std::string problems() {
    std::string out;
    for (const auto& each : health::problems_of(sys))
      out += each.reason + " " + each.subject + ";";
    return out;
  }

  const apiserver::resource_path sets{"apps", "v1", "replicasets"};
};

TEST_F(controller_progress_test, rejected_pods_are_replaced_with_a_backoff_that_ends_by_itself) {
  create_replica_set("default");
  const auto rejection = object(R"({"status":{"phase":"Failed","reason":"SysctlForbidden"}})");
  for (int i = 0; i < 50; ++i) {
    for (const auto& each : all_pods())
      if (!each->status().contains("reason"))
        call(apiserver::merge_patch(apiserver::admin(), pods, each->key(), rejection, "status"));
    pass(100ms);
  }
  const auto rejected = all_pods().size();
  EXPECT_LT(rejected, 20U);
  EXPECT_EQ(problems(), "PodsKeepFailing replicasets.apps/a/r;");
  pass(90s);
  EXPECT_EQ(all_pods().size(), rejected + 1);
  EXPECT_EQ(problems(), "");
}

TEST_F(controller_progress_test, a_conflict_with_another_writer_is_reported) {
  create_replica_set("default");
  for (int i = 0; i < 30; ++i) {
    call(
        apiserver::merge_patch(apiserver::admin(), sets, {"a", "r"}, object(R"({"status":{"replicas":9}})"), "status"));
    pass(50ms);
  }
  EXPECT_EQ(problems(), "WriteConflict replicasets.apps/a/r;");
  pass(60s);
  EXPECT_EQ(call(apiserver::get(apiserver::admin(), sets, {"a", "r"})).object->status().at("replicas"), 1);
  EXPECT_EQ(problems(), "");
}

TEST_F(controller_progress_test, endless_retries_are_reported_until_the_object_is_deleted) {
  create_replica_set("missing");
  EXPECT_EQ(problems(), "");
  pass(5min);
  EXPECT_EQ(problems(), "ReconcileFailing replicasets.apps/a/r;");
  call(apiserver::remove(apiserver::admin(), sets, {"a", "r"}));
  pass(1s);
  EXPECT_EQ(problems(), "");
}

TEST_F(controller_progress_test, the_garbage_collector_notices_an_owner_that_is_missing_from_a_new_list) {
  const auto collector = own(sys.spawn(garbage_collector, env, dir, controller_config{}));
  pass(1s);
  const api::group_resource type{"apps", "replicasets"};
  const auto owner = api::object::make(object(R"({"apiVersion":"apps/v1","kind":"ReplicaSet",
    "metadata":{"name":"r","namespace":"a","uid":"1"}})"));
  notify(collector, changed_atom::value, share(informer::update{type, false, 1, {{{}, owner}}}));
  call(apiserver::create(apiserver::admin(), pods, object(R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"p",
    "namespace":"a","ownerReferences":[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"r","uid":"1"}]},
    "spec":{"containers":[{"name":"m","image":"i:1"}]}})")));
  pass(1s);
  ASSERT_EQ(all_pods().size(), 1U);
  notify(collector, changed_atom::value, share(informer::update{type, true, 2, {}}));
  pass(1s);
  EXPECT_TRUE(all_pods().empty());
}

} // namespace
} // namespace troupe::actors::controller

#include "actors/store/interface/client.hpp"
#include "policies/framework/election/elector.hpp"
#include "policies/framework/election/term.hpp"
#include "tests/actors/store/shards/scene.hpp"
#include "tests/support/api_fixture.hpp"

namespace troupe::actors::apiserver {
namespace {

using namespace std::chrono_literals;
namespace terms = policies::election;

// After its first write, a worker sends a term's writes without reading the Lease. They are then like writes in flight:
// only the store can reject them.
struct term_fence_test : shards::sharded<api_fixture> {
  void SetUp() override {
    start_shards();
    cache_defaults.sharded = true;
    start_api();
    ASSERT_TRUE(call(create(admin(), namespaces, object(R"({"metadata":{"name":"kube-system"}})"))).ok());
    ASSERT_TRUE(call(create(admin(), config_maps, object(R"({"metadata":{"namespace":"a","name":"c"}})"))).ok());
    const auto lease = call(create(admin(), leases, terms::new_lease(lease_key.name, {.holder = "first"})));
    first = terms::term_of(lease.object->body());
  }
  /// Returns the term after the change.
  std::string change_lease(const std::string& spec) {
    const auto lease = call(merge_patch(admin(), leases, lease_key, {{"spec", object(spec)}}));
    EXPECT_TRUE(lease.ok()) << lease.message();
    return terms::term_of(lease.object->body());
  }
  std::string take_over() { return change_lease(R"({"holderIdentity":"second"})"); }
  reply call_with(const call_ptr& request, const std::string& option, const std::string& value) {
    auto changed = *request;
    changed.query[option] = value;
    return call(share(std::move(changed)));
  }
  int write_in(const std::string& term) {
    const auto patch = object(R"({"data":{"n":")" + std::to_string(++writes) + "\"}}");
    return call_with(merge_patch(admin(), config_maps, {"a", "c"}, patch), terms::term_option, term).code;
  }
  reply request_fence() {
    return call_with(get(component("system:kube-scheduler"), leases, lease_key), terms::fence_option, "true");
  }
  void move_to_new_shard(const std::string& type) {
    add_shard();
    move(type, 1);
    pass(8s);
    ASSERT_EQ(shard_of(*map(), type), 1U);
  }
  void expect_takeover_to_fence() {
    EXPECT_EQ(write_in(first), 200);
    const auto second = take_over();
    EXPECT_EQ(write_in(first), 503);
    EXPECT_EQ(write_in(second), 200);
    EXPECT_EQ(write_in(first), 503);
  }

  const resource_path leases{"coordination.k8s.io", "v1", "leases"};
  const api::object_key lease_key{"kube-system", "kube-scheduler"};
  std::string first;
  int writes = 0;
};

TEST_F(term_fence_test, a_takeover_by_any_client_fences_the_former_leader) {
  expect_takeover_to_fence();
  for (const auto& request : {remove(admin(), config_maps, {"a", "c"}),
                              create(admin(), config_maps, object(R"({"metadata":{"namespace":"a","name":"d"}})"))})
    EXPECT_EQ(call_with(request, terms::term_option, first).code, 503);
  const auto stored = call(list(admin(), config_maps, "a")).items;
  ASSERT_EQ(stored.size(), 1U);
  EXPECT_EQ(api::string_at(stored[0]->body(), {"data", "n"}), "3");
}

TEST_F(term_fence_test, a_renewal_keeps_the_term_and_a_deletion_ends_it) {
  EXPECT_EQ(change_lease(R"({"renewTime":"2026-01-01T00:00:05.000000Z"})"), first);
  EXPECT_EQ(write_in(first), 200);
  ASSERT_TRUE(call(remove(admin(), leases, lease_key)).ok());
  EXPECT_EQ(write_in(first), 503);
  ASSERT_TRUE(call(create(admin(), leases, terms::new_lease(lease_key.name, {.holder = "first"}))).ok());
  EXPECT_EQ(write_in(first), 503);
  EXPECT_EQ(write_in("other-lease/first"), 400);
}

TEST_F(term_fence_test, fences_a_shard_that_was_added_during_the_term) {
  move_to_new_shard("configmaps");
  expect_takeover_to_fence();
}

TEST_F(term_fence_test, fences_shard_0_when_the_leases_have_moved) {
  move_to_new_shard("leases.coordination.k8s.io");
  expect_takeover_to_fence();
}

TEST_F(term_fence_test, a_lost_term_key_does_not_admit_the_former_leader) {
  EXPECT_EQ(write_in(first), 200);
  const auto second = take_over();
  store::mvcc::txn_request loss;
  loss.success.emplace_back(store::mvcc::delete_range_request{{terms::term_key(lease_key.name, 0), {}}});
  commit(std::move(loss));
  EXPECT_EQ(write_in(first), 503);
  EXPECT_EQ(write_in(second), 200);
}

TEST_F(term_fence_test, a_fence_request_spares_the_current_term_and_lists_unreachable_types) {
  move_to_new_shard("configmaps");
  EXPECT_EQ(write_in(first), 200);
  EXPECT_TRUE(request_fence().warnings.empty());
  EXPECT_EQ(write_in(first), 200);
  notify(dir, offer_atom::value, roles::store_shard(1).name(), caf::strong_actor_ptr());
  run();
  const auto partial = request_fence();
  EXPECT_EQ(partial.code, 200);
  EXPECT_EQ(partial.warnings, std::vector<std::string>{"configmaps"});
}

} // namespace
} // namespace troupe::actors::apiserver

#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/framework/informer/state.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/unreadable_object.hpp"

namespace troupe::actors::watch_cache {
namespace {

/// Damages the state of a cache or an informer in place, as a lost event would.
struct consistency_test : actor_fixture {
  void SetUp() override {
    start_store();
    const watch_cache_config config{.type = type, .check_interval = std::chrono::seconds(2)};
    cache = state_of<watch_cache_state>(own(sys.spawn(watch_cache, config, dir)));
    follower = state_of<informer::informer_state>(
        own(sys.spawn(informer::informer, informer::informer_config{.type = type}, dir)));
    put(type, "a", "x");
    put(type, "a", "y");
  }
  template <class State, class Handle> static State* state_of(const Handle& actor) {
    return &static_cast<typename State::self_pointer>(caf::actor_cast<caf::abstract_actor*>(actor))->state;
  }
  void empty_cache() {
    const auto revision = cache->data.revision();
    cache->data = history(type, 10);
    cache->data.finish_load(revision);
  }
  void await_check() { pass(std::chrono::seconds(3)); }
  std::string reasons() {
    std::string out;
    for (const auto& problem : health::problems_of(sys))
      out += problem.reason;
    return out;
  }

  const api::group_resource type{"", "pods"};
  watch_cache_state* cache = nullptr;
  informer::informer_state* follower = nullptr;
};

TEST_F(consistency_test, caches_that_agree_with_the_store_report_nothing) {
  await_check();
  erase(type, "a", "x");
  await_check();
  EXPECT_EQ(reasons(), "");
}

TEST_F(consistency_test, a_cache_that_differs_is_rebuilt_even_if_its_revision_is_compacted) {
  empty_cache();
  const store::compact_request compact{put({"", "secrets"}, "a", "other")};
  ASSERT_TRUE(ask<shared<store::command_response>>(shard, call_atom::value, share(store::command_request(compact))));
  await_check();
  EXPECT_EQ(reasons(), "CacheInconsistent");
  EXPECT_EQ(cache->data.size(), 2U);
  EXPECT_EQ(ask<store::store_status>(shard, status_atom::value).value_or(store::store_status{}).watches, 1U);
}

TEST_F(consistency_test, a_cache_detects_a_gap_at_the_deletion_of_an_unknown_object) {
  empty_cache();
  erase(type, "a", "x");
  EXPECT_EQ(reasons(), "CacheInconsistent");
  EXPECT_EQ(follower->objects.size(), 1U);
}

TEST_F(consistency_test, an_informer_that_differs_lists_again) {
  follower->objects.erase({"a", "x"});
  await_check();
  EXPECT_EQ(reasons(), "InformerInconsistent");
  EXPECT_EQ(follower->objects.size(), 2U);
}

TEST_F(consistency_test, an_informer_detects_a_gap_at_the_next_event) {
  follower->objects.clear();
  put(type, "a", "x");
  EXPECT_EQ(reasons(), "InformerInconsistent");
  EXPECT_EQ(follower->objects.size(), 2U);
}

TEST_F(consistency_test, an_informer_that_cannot_list_is_reported_until_it_recovers) {
  put_unreadable(*this, type, {"a", "x"});
  EXPECT_EQ(reasons(), "ObjectUnreadable");
  pass(std::chrono::seconds(90));
  EXPECT_NE(reasons().find("InformerStale"), std::string::npos);
  put(type, "a", "x");
  pass(std::chrono::seconds(30));
  EXPECT_EQ(reasons(), "");
}

} // namespace
} // namespace troupe::actors::watch_cache

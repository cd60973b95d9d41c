#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/batching.hpp"
#include "actors/framework/informer/state.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors::informer {
namespace {

using namespace std::chrono_literals;
const api::group_resource pods{"", "pods"};

struct informer_test : actor_fixture {
  informer_actor m;
  api::object_table table;
  std::vector<shared<update>> updates;
  void start() {
    start_store();
    watch_cache::watch_cache_config c;
    c.type = pods;
    own(sys.spawn(watch_cache::watch_cache, c, dir));
    informer_config config;
    config.type = pods;
    config.sends_batches = true;
    m = own(sys.spawn(informer, config, dir));
    run();
  }
  void subscribe(std::string node = {}) {
    self->send(caf::actor_cast<caf::actor>(m), watch_atom::value, caf::actor_cast<caf::actor>(self), std::move(node));
    receive_all();
  }
  void receive_all() {
    run();
    bool more = true;
    while (more)
      self->receive(
          [&](changed_atom, shared<update>& u) {
            updates.push_back(u);
            apply(table, *u);
          },
          caf::after(0ms) >> [&] { more = false; });
  }
};

TEST_F(informer_test, a_subscriber_gets_everything_first_and_then_what_changes) {
  start();
  put(pods, "a", "x");
  subscribe();
  ASSERT_EQ(updates.size(), 1u);
  EXPECT_TRUE(updates[0]->replace);
  EXPECT_EQ(table.size(), 1u);
  put(pods, "a", "y");
  erase(pods, "a", "x");
  receive_all();
  EXPECT_FALSE(updates.back()->replace);
  EXPECT_EQ(table.size(), 1u);
  EXPECT_TRUE(table.find({"a", "y"}));
}

TEST_F(informer_test, a_busy_type_is_batched_until_a_timer_or_a_read) {
  accept_batches(*self.ptr());
  start();
  subscribe();
  for (int i = 0; i < 100; ++i)
    put(pods, "a", std::to_string(i));
  receive_all();
  EXPECT_EQ(table.size(), 32U);
  updates.clear();
  pass(10ms);
  receive_all();
  ASSERT_EQ(updates.size(), 1U);
  EXPECT_EQ(updates[0]->changes.size(), 68U);

  const auto revision = put(pods, "a", "last");
  notify(caf::actor_cast<caf::actor>(m), read_atom::value, revision);
  receive_all();
  EXPECT_EQ(table.size(), 101U);
  EXPECT_EQ(updates.back()->revision, revision);
}

TEST_F(informer_test, other_subscribers_get_every_change_at_once) {
  start();
  subscribe();
  for (int i = 0; i < 40; ++i)
    put(pods, "a", std::to_string(i));
  receive_all();
  EXPECT_EQ(table.size(), 40U);
}

TEST_F(informer_test, a_node_sees_its_own_pods_come_and_go) {
  start();
  put(pods, "a", "x", R"({"spec":{"nodeName":"n2"}})");
  subscribe("n1");
  EXPECT_EQ(table.size(), 0u);
  put(pods, "a", "y", R"({"spec":{}})");
  put(pods, "a", "y", R"({"spec":{"nodeName":"n1"}})");
  receive_all();
  ASSERT_EQ(table.size(), 1u);
  ASSERT_EQ(updates.back()->changes.size(), 1u);
  EXPECT_FALSE(updates.back()->changes[0].before) << "bound is new to the node";
  erase(pods, "a", "y");
  receive_all();
  EXPECT_EQ(table.size(), 0u);
}

TEST_F(informer_test, a_slow_node_gets_the_difference_of_its_own_pods) {
  const std::string on_node = R"({"spec":{"nodeName":"n1"}})";
  const auto large = R"({"spec":{"nodeName":"n1","padding":")" + std::string(1'000'000, 'x');
  start();
  put(pods, "a", "deleted", on_node);
  subscribe("n1");
  for (int i = 0; i < 40; ++i)
    put(pods, "a", "x", large + std::to_string(i) + R"("}})");
  erase(pods, "a", "deleted");
  put(pods, "a", "elsewhere", R"({"spec":{"nodeName":"n2"}})");
  const auto last = put(pods, "a", "x", on_node);
  receive_all();
  EXPECT_LT(updates.size(), 25U);
  updates.clear();
  pass(100ms);
  receive_all();
  ASSERT_EQ(updates.size(), 1U);
  ASSERT_EQ(table.size(), 1U);
  EXPECT_EQ(table.find({"a", "x"})->revision(), last);
}

TEST_F(informer_test, a_subscriber_gets_the_difference_when_the_cache_starts_anew) {
  start();
  put(pods, "a", "x");
  put(pods, "a", "y");
  subscribe();
  auto before = updates.size();
  // A store that comes back with other contents. As after a restore, its revisions are higher and have no history.
  caf::anon_send_exit(caf::actor_cast<caf::actor>(shard), caf::exit_reason::kill);
  run();
  store::store_config restored;
  restored.begin_revision = 1000;
  shard = own(sys.spawn(store::store, store::store_dependencies{env, *store::open_shard(restored), {}}, restored));
  actors::notify(dir, offer_atom::value, std::string("store/0"), caf::actor_cast<caf::strong_actor_ptr>(shard));
  pass(50ms);
  put(pods, "a", "z");
  pass(1s);
  receive_all();
  EXPECT_GT(updates.size(), before);
  EXPECT_FALSE(table.find({"a", "x"}));
  EXPECT_TRUE(table.find({"a", "z"}));
}

TEST_F(informer_test, a_subscriber_gets_the_difference_when_another_cache_takes_over) {
  start();
  put(pods, "a", "x");
  put(pods, "a", "y");
  subscribe();
  auto before = updates.size();
  // The cache of another member: the same revisions, behind another handle.
  watch_cache::watch_cache_config c;
  c.type = pods;
  auto other = own(sys.spawn(watch_cache::watch_cache, c, own(sys.spawn(directory::directory))));
  actors::notify(caf::actor_cast<caf::actor>(other), peer_atom::value, std::string("store/0"),
                 caf::actor_cast<caf::strong_actor_ptr>(shard));
  run();
  actors::notify(dir, offer_atom::value, std::string("watch_cache/pods"),
                 caf::actor_cast<caf::strong_actor_ptr>(other));
  receive_all();
  ASSERT_EQ(updates.size(), before + 1);
  EXPECT_TRUE(updates.back()->changes.empty()) << "nothing is different, and that is known";
  put(pods, "a", "z");
  receive_all();
  ASSERT_EQ(updates.size(), before + 2);
  EXPECT_EQ(updates.back()->changes.size(), 1u) << "the watch of the cache before is over";
  EXPECT_EQ(table.size(), 3u);
}

TEST_F(informer_test, those_who_see_everything_are_told_before_the_nodes) {
  start();
  std::vector<std::string> order;
  auto listen = [&](const char* who) {
    return own(sys.spawn([&order, who](caf::event_based_actor*) -> caf::behavior {
      return {[&order, who](changed_atom, const shared<update>& u) {
        if (!u->replace) order.push_back(who);
      }};
    }));
  };
  auto node = listen("node"), server = listen("server");
  actors::notify(caf::actor_cast<caf::actor>(m), watch_atom::value, node, std::string("n1"));
  actors::notify(caf::actor_cast<caf::actor>(m), watch_atom::value, server, std::string());
  put(pods, "a", "x", R"({"spec":{"nodeName":"n1"}})");
  run();
  EXPECT_EQ(order, (std::vector<std::string>{"server", "node"}));
}

TEST_F(informer_test, tells_how_far_it_is_after_what_it_has_sent) {
  start();
  subscribe();
  put(pods, "a", "x");
  auto elsewhere = put({"", "secrets"}, "a", "s");
  auto reached = ask<std::int64_t>(m, read_atom::value, std::int64_t{-1});
  EXPECT_GE(reached.value_or(-1), elsewhere);
  receive_all();
  EXPECT_TRUE(table.find({"a", "x"}));
  auto before = updates.size();
  EXPECT_EQ(updates.back()->changes.size(), 1u);
  EXPECT_TRUE(ask<std::int64_t>(m, read_atom::value, elsewhere));
  receive_all();
  EXPECT_EQ(updates.size(), before) << "progress alone is no update";
}

TEST_F(informer_test, a_node_that_subscribes_later_gets_the_current_pods) {
  start();
  put(pods, "a", "deleted", R"({"spec":{"nodeName":"n2"}})");
  put(pods, "a", "moved", R"({"spec":{"nodeName":"n2"}})");
  subscribe("n1");
  erase(pods, "a", "deleted");
  put(pods, "a", "moved", R"({"spec":{"nodeName":"n3"}})");
  put(pods, "a", "new", R"({"spec":{"nodeName":"n2"}})");
  put(pods, "a", "new", R"({"spec":{"nodeName":"n2"},"status":{"phase":"Running"}})");
  run();
  subscribe("n2");
  ASSERT_EQ(table.size(), 1u);
  EXPECT_EQ(api::string_at(table.find({"a", "new"})->status(), {"phase"}), "Running");
}

TEST_F(informer_test, keeps_only_the_metadata_of_large_config_maps_while_memory_is_short) {
  const api::group_resource maps{"", "configmaps"};
  start_store();
  own(sys.spawn(watch_cache::watch_cache, watch_cache::watch_cache_config{.type = maps}, dir));
  m = own(sys.spawn(informer, informer_config{.type = maps, .accepts_partial = false, .budget = env->memory()}, dir));
  subscribe();
  env->memory()->set_used(1, memory_budget::pressure_level::high);
  put(maps, "a", "x", R"({"data":{"a":")" + std::string(2000, 'x') + R"("}})");
  receive_all();
  EXPECT_TRUE(table.find({"a", "x"})->is_partial());
  env->memory()->set_used(1, memory_budget::pressure_level::none);
  pass(11s);
  receive_all();
  EXPECT_FALSE(table.find({"a", "x"})->is_partial());
}

} // namespace
} // namespace troupe::actors::informer

#include "actors/controller_manager/bindings.hpp"
#include "actors/controller_manager/garbage.hpp"
#include "actors/framework/base/handle.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/informer/apply.hpp"
#include "tests/support/api_fixture.hpp"
#include <deque>
#include <stdexcept>

/// A loop looks at every object when it starts, and mostly has nothing to do.
namespace troupe::actors::controller {
namespace {

using namespace std::chrono_literals;

constexpr int many = 30'000;
const api::group_resource watched{"", "configmaps"};

struct controller_scale_test : api_fixture {
  static informer::change appeared(int number, const std::string& owner = {}) {
    auto id = std::to_string(number);
    api::json::object metadata{{"name", "c" + id}, {"namespace", "a"}, {"uid", "u" + id}, {"resourceVersion", "7"}};
    if (!owner.empty())
      metadata["ownerReferences"] =
          api::json::array{{{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"name", "c0"}, {"uid", owner}}};
    return {{}, api::object::make({{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"metadata", std::move(metadata)}})};
  }
  static shared<informer::update> all_appeared(const std::string& owner = {}) {
    informer::update first{watched, true, 7, {}, api::object_table()};
    for (int i = 0; i < many; ++i)
      first.all->put(first.changes.emplace_back(appeared(i, i > 0 ? owner : std::string{})).after);
    return share(std::move(first));
  }
  /// A controller of its own that notes which keys it has planned.
  caf::actor start(std::function<controllers::plan(const api::object_key&)> plan) {
    binding b;
    b.name = "test";
    b.types = {watched};
    b.keys = [this](const api::group_resource&, const informer::change& c, const tables&, const enqueue& add) {
      ++changes_seen;
      add((c.after ? c.after : c.before)->key());
    };
    b.plan = [plan = std::move(plan)](const tables&, const api::object_key& key, api::time_point) { return plan(key); };
    auto made = caf::actor(own(sys.spawn(controller, std::move(b), env, dir, controller_config{})));
    pass(100ms);
    return made;
  }

  std::size_t changes_seen = 0;
};

TEST_F(controller_scale_test, any_number_of_objects_without_work_is_planned) {
  start_api();
  std::set<std::string> planned;
  auto loop = start([&](const api::object_key& key) {
    planned.insert(key.name);
    return controllers::plan{};
  });
  self->send(loop, changed_atom::value, all_appeared());
  pass(100ms);
  EXPECT_EQ(planned.size(), std::size_t{many});
}

TEST_F(controller_scale_test, a_long_list_takes_many_messages_and_nothing_is_planned_before_its_end) {
  start_api();
  auto loop = start([&](const api::object_key&) {
    EXPECT_EQ(changes_seen, many);
    return controllers::plan{};
  });
  self->send(loop, changed_atom::value, all_appeared());
  for (auto before = changes_seen; sched.try_run_once(); before = changes_seen)
    ASSERT_LE(changes_seen - before, informer::update_backlog::slice_size);
  EXPECT_EQ(changes_seen, many);
}

struct slow_api_state {
  static inline const char* name = "slow_api";
};

/// Each key's first plan is one large batch, and the API server responds only when the test says so.
struct large_batch_test : controller_scale_test {
  static constexpr std::size_t steps = 300;

  void start_server() {
    server = own(sys.spawn([this](stateful<slow_api_state>* me) {
      const auto hold = [this, me](call_atom, const shared<apiserver::call>&) -> caf::result<shared<apiserver::reply>> {
        return waiting.emplace_back(me->make_promise<shared<apiserver::reply>>());
      };
      const auto respond = [this](tick_atom, int code) {
        waiting.front().deliver(share(apiserver::reply{.code = code, .object = response}));
        waiting.pop_front();
      };
      return caf::behavior{hold, respond};
    }));
    actors::notify(dir, offer_atom::value, std::string("apiserver"), caf::actor_cast<caf::strong_actor_ptr>(server));
  }
  void start_keys(int keys) {
    start_server();
    const auto loop = start([this](const api::object_key& key) {
      controllers::plan out;
      if (planned.insert(key).second)
        out.then(controllers::batch(steps, controllers::remove(watched, *appeared(1).after)));
      return out;
    });
    informer::update list{watched, true, 7, {}};
    for (int i = 0; i < keys; ++i)
      list.changes.push_back(appeared(i));
    self->send(loop, changed_atom::value, share(std::move(list)));
    run();
  }
  void respond(int code) {
    actors::notify(server, tick_atom::value, code);
    run();
  }

  const std::size_t calls_max = controller_config{}.calls_max;
  caf::actor server;
  api::object_ptr response;
  std::set<api::object_key> planned;
  std::deque<response_promise<shared<apiserver::reply>>> waiting;
};

TEST_F(large_batch_test, one_key_uses_all_requests_and_continues_after_a_rejection) {
  start_keys(1);
  std::size_t answered = 0;
  while (!waiting.empty()) {
    ASSERT_EQ(waiting.size(), std::min(calls_max - answered % calls_max, steps - answered));
    respond(++answered == 3 ? 500 : 200);
  }
  EXPECT_EQ(answered, steps);
}

TEST_F(large_batch_test, many_keys_share_the_requests) {
  start_keys(16);
  for (std::size_t i = 0; i < 4 * calls_max; ++i)
    respond(200);
  EXPECT_LE(waiting.size(), calls_max);
  EXPECT_GT(waiting.size(), calls_max / 2);
  while (!waiting.empty())
    respond(200);
}

TEST_F(large_batch_test, a_timeout_ends_the_batch) {
  start_keys(1);
  pass(controller_config{}.call_timeout + 1s);
  EXPECT_EQ(waiting.size(), calls_max);
  while (!waiting.empty())
    respond(200);
}

TEST_F(controller_scale_test, a_plan_that_fails_holds_up_no_other) {
  start_api();
  std::map<std::string, int> planned;
  auto loop = start([&](const api::object_key& key) {
    if (++planned[key.name] < 3 && key.name == "c1") throw std::runtime_error("a rule that cannot take this object");
    return controllers::plan{};
  });
  informer::update first{watched, true, 7, {appeared(1), appeared(2)}};
  self->send(loop, changed_atom::value, share(std::move(first)));
  pass(1s);
  EXPECT_EQ(planned["c2"], 1);
  EXPECT_EQ(planned["c1"], 3) << "it is tried again after a while";
}

TEST_F(controller_scale_test, any_number_of_dependents_with_an_owner_is_left_alone) {
  start_api();
  auto collector = any_actor(own(sys.spawn(garbage_collector, env, dir, controller_config{}))).handle();
  pass(100ms);
  self->send(collector, changed_atom::value, all_appeared("u0"));
  pass(100ms);
  const auto told = ask<std::string>(collector, inspect_atom::value).value_or("");
  ASSERT_FALSE(told.empty());
  auto state = api::json::parse(told).as_object();
  EXPECT_EQ(state["ready"].to_number<int>(), 0) << told;
  EXPECT_EQ(state["inWork"].to_number<int>(), 0) << told;
}

TEST_F(large_batch_test, a_full_cluster_delays_the_next_pod_until_the_backoff_ends_or_the_spec_changes) {
  response = api::object::parse(R"({"metadata":{},"details":{"causes":[{"reason":"NearMemoryBudget"}]}})");
  start_server();
  const auto loop = start([](const api::object_key&) {
    controllers::plan out;
    out.then(controllers::create({"", "pods"}, {{"metadata", {{"name", "p"}, {"namespace", "a"}}}}));
    return out;
  });
  const auto change = [&](int generation) {
    const auto owner = api::object::make({{"metadata", {{"name", "c"}, {"generation", generation}}}});
    self->send(loop, changed_atom::value, share(informer::update{watched, false, 7, {{{}, owner}}}));
    pass(100ms);
  };
  change(1);
  ASSERT_EQ(waiting.size(), 1U);
  respond(403);
  for (int i = 0; i < 20; ++i)
    change(1);
  EXPECT_TRUE(waiting.empty());
  pass(4s);
  ASSERT_EQ(waiting.size(), 1U);
  respond(403);
  change(2);
  ASSERT_EQ(waiting.size(), 1U);
  respond(403);
}

/// Drives a binding without an actor, in the order of `controller_state::changed`.
struct binding_driver {
  void update(const api::group_resource& type, const std::vector<informer::change>& changes) {
    const auto tell = [&](bool removals) {
      for (const auto& c : changes)
        if (!c.after == removals) rules.keys(type, c, view, [](auto&) {});
    };
    tell(true);
    informer::apply(view.of(type), {type, false, 1, changes});
    tell(false);
  }
  std::size_t steps_after(api::duration delay) {
    std::size_t steps = 0;
    for (const auto& batch : rules.plan(view, {}, now += delay).batches)
      steps += batch.size();
    return steps;
  }

  binding rules;
  tables view{};
  api::time_point now{};
};

TEST(pod_collector, it_follows_removed_pods_and_nodes_between_its_passes) {
  const auto pod = [](const char* name, const char* node, bool deleting) {
    api::json::object body{{"metadata", {{"name", name}}}, {"spec", {{"nodeName", node}}}};
    if (deleting) api::set_at(body, {"metadata", "deletionTimestamp"}, "2026-01-01T00:00:00Z");
    return api::object::make(body);
  };
  const auto node = api::object::make({{"metadata", {{"name", "n1"}}}});
  binding_driver gc{pod_gc()};
  gc.update(nodes, {{{}, node}});
  gc.update(pods, {{{}, pod("bound", "n1", false)}, {{}, pod("a", "", false)}, {{}, pod("b", "", false)}});
  EXPECT_EQ(gc.steps_after(1s), 0U);
  gc.update(pods, {{pod("a", "", false), pod("a", "", true)}, {pod("a", "", true), {}}});
  EXPECT_EQ(gc.steps_after(1s), 0U) << "the pod is gone already";
  gc.update(pods, {{pod("b", "", false), pod("b", "", true)}});
  EXPECT_EQ(gc.steps_after(1s), 1U);
  gc.update(pods, {{pod("b", "", true), {}}});
  gc.update(nodes, {{node, {}}});
  EXPECT_EQ(gc.steps_after(1s), 0U);
  EXPECT_EQ(gc.steps_after(40s), 2U) << "the pod of the missing node is failed and deleted";
}

TEST(controller_keys, the_status_of_a_pod_without_an_owner_concerns_no_owner) {
  const auto pod = [](const char* label) {
    return api::object::make({{"metadata", {{"name", "p"}, {"labels", {{"app", label}}}}}});
  };
  api::object_table owners;
  for (int i = 0; i < 100; ++i)
    owners.put(api::object::make({{"metadata", {{"name", std::to_string(i)}}}}));
  const auto keys_of = [&](const informer::change& c) {
    int keys = 0;
    owners_of_change(c, "ReplicaSet", owners, [&](auto&) { ++keys; });
    return keys;
  };
  EXPECT_EQ(keys_of({pod("a"), pod("a")}), 0);
  EXPECT_EQ(keys_of({pod("a"), pod("b")}), 100);
  EXPECT_EQ(keys_of({{}, pod("a")}), 100);
}

TEST(controller_keys, an_orphan_concerns_only_the_owners_that_may_select_it) {
  api::object_table owners;
  owners.put(api::object::parse(R"({"metadata":{"name":"a"},"spec":{"selector":{"matchLabels":{"app":"a"}}}})"));
  owners.put(api::object::parse(R"({"metadata":{"name":"b"},"spec":{"selector":{"matchLabels":{"app":"b"}}}})"));
  std::string names;
  const auto pod = api::object::parse(R"({"metadata":{"name":"p","labels":{"app":"b","other":"c"}}})");
  owners_of_change({{}, pod}, "ReplicaSet", owners, [&](auto& key) { names += key.name; });
  EXPECT_EQ(names, "b");
}

} // namespace
} // namespace troupe::actors::controller

#include "actors/framework/controller/steps.hpp"
#include "actors/kubelet/sources.hpp"
#include "policies/api/partial_object.hpp"
#include "policies/controller_manager/garbage_collector/garbage.hpp"
#include "tests/actors/apiserver/node_api/fixture.hpp"
#include <random>

namespace troupe::actors::watch_cache {
namespace {

struct bodies_test : node_api::node_api_fixture {
  void SetUp() override { start(); }
  static std::string content(char letter, std::size_t bytes = 20'000) {
    return R"({"data":{"auth":")" + std::string(bytes, letter) + R"("}})";
  }
  static char letter_of(const object_handle& object) {
    return object ? api::string_at(object->body(), {"data", "auth"}).at(0) : '-';
  }
  watch_cache_state& state(const std::string& type = "secrets") {
    return static_cast<watch_cache_state::self_pointer>(caf::actor_cast<caf::abstract_actor*>(caches[type]))->state;
  }
  object_handle cached(const std::string& name) { return state().data.find({"a", name}); }
  object_handle get(const std::string& name) {
    state().data.recent() = {};
    return ask<object_handle>(caches["secrets"], read_atom::value, std::string("a"), name, std::int64_t{0}).value();
  }
  std::optional<shared<body_result>> load(body_query query) {
    state().data.recent() = {};
    return ask<shared<body_result>>(caches["secrets"], load_atom::value, share(std::move(query)));
  }
  void compact() {
    const store::command_request command = store::compact_request{put(services, "a", "other")};
    ASSERT_TRUE(ask<shared<store::command_response>>(shard, call_atom::value, share(command)));
  }
  /// Resumes a watch as an informer does, and returns its batches.
  std::vector<shared<event_batch>> resume(const std::string& type, std::int64_t after) {
    const caf::scoped_actor watcher(sys);
    const watch_query query{.id = 1, .where = {}, .after = after, .accepts_partial = true};
    EXPECT_TRUE(ask<std::int64_t>(caches[type], watch_atom::value, share(query), caf::actor_cast<caf::actor>(watcher)));
    std::vector<shared<event_batch>> out;
    for (bool more = true; more;)
      watcher->receive([&](event_atom, const shared<event_batch>& batch) { out.push_back(batch); },
                       caf::after(std::chrono::seconds(0)) >> [&] { more = false; });
    return out;
  }
};

TEST_F(bodies_test, a_partial_object_cannot_be_read_or_sent) {
  put(secrets, "a", "s", content('x'));
  const auto partial = cached("s");
  EXPECT_LT(partial->memory_bytes(), 2000U);
  EXPECT_GT(partial->text_bytes(), 20'000U);
  EXPECT_THROW(std::ignore = partial->body(), std::logic_error);
  EXPECT_THROW(std::ignore = partial->annotations(), std::logic_error);
  EXPECT_THROW(std::ignore = actors::to_wire(partial), std::logic_error);
  EXPECT_THROW(std::ignore = api::at_revision(*partial, 9)->spec(), std::logic_error);
}

TEST_F(bodies_test, a_replaced_version_is_read_exactly_or_not_at_all) {
  const auto revision = put(secrets, "a", "s", content('x'));
  const auto first = cached("s");
  put(secrets, "a", "s", content('y'));
  EXPECT_EQ(letter_of(load({{first}, revision}).value()->objects.at(0)), 'x');
  EXPECT_EQ(letter_of(load({{first}, 0}).value()->objects.at(0)), 'x');
  compact();
  EXPECT_EQ(letter_of(get("s")), 'y');
  EXPECT_FALSE(load({{first}, revision}));
  EXPECT_EQ(code_of(error), errc::compacted);
}

TEST_F(bodies_test, reads_and_a_worker_agree_with_random_writes) {
  const std::vector<std::string> used{"0", "1", "2", "3"};
  put(pods, "a", "p", on("n1", used));
  put(secrets, "a", "0", content('z'));
  node_api::worker node(*this, secrets, {.type = secrets, .paged = true});
  node.connect(open("n1"));
  std::map<std::string, char> expected{{"0", 'z'}};
  std::mt19937 random(1);
  for (int step = 0; step < 100; ++step) {
    const auto& name = used[random() % used.size()];
    const auto letter = expected[name] = "abcdef--"[random() % 8];
    letter == '-' ? erase(secrets, "a", name) : put(secrets, "a", name, content(letter, 1 + random() % 20'000));
    if (random() % 4 == 0) compact();
    node.receive();
    for (const auto& [key, value] : expected) {
      ASSERT_EQ(letter_of(get(key)), value) << step;
      ASSERT_EQ(letter_of(node.table.find({"a", key})), value) << step;
    }
  }
  EXPECT_TRUE(health::problems_of(sys).empty());
}

TEST_F(bodies_test, an_informer_that_resumes_gets_complete_pods_or_expires) {
  const auto first = put(pods, "a", "p", content('x', 70'000));
  put(pods, "a", "p", content('y', 70'000));
  EXPECT_LT(state("pods").data.event_bytes(), 10'000U);
  const auto events = resume("pods", first - 1).at(0)->events;
  EXPECT_EQ(letter_of(events.at(0)->after), 'x');
  EXPECT_EQ(letter_of(events.at(1)->after), 'y');
  compact();
  state("pods").data.recent() = {};
  EXPECT_EQ(resume("pods", first - 1).at(0)->ended, event_batch::end::expired);
}

TEST_F(bodies_test, the_kubelet_keeps_the_bodies_that_its_pods_use) {
  put(secrets, "a", "s", content('x'));
  const auto sources = own(sys.spawn(kubelet::sources, dir));
  const auto wanted = share(kubelet::wanted_objects{"a", {}, {"s"}, {}});
  const caf::scoped_actor pod(sys);
  actors::notify(sources, watch_atom::value, wanted, caf::actor_cast<caf::actor>(pod));
  const auto read = [&] {
    return letter_of(ask<shared<kubelet::found_objects>>(sources, read_atom::value, wanted).value()->secrets.at("s"));
  };
  EXPECT_EQ(read(), 'x');
  put(secrets, "a", "s", content('y'));
  EXPECT_EQ(read(), 'y');
  state().data.recent() = {};
  kill(caf::actor_cast<caf::actor>(shard));
  EXPECT_EQ(read(), 'y');
}

TEST_F(bodies_test, an_ingress_gets_a_large_password_file) {
  put(policies::ingress::classes_type, "", "troupe", api::json::serialize(policies::ingress::own_class(true)));
  put(policies::ingress::ingresses_type, "a", "i", R"({"spec":{},"metadata":{"namespace":"a","name":"i",
      "annotations":{"nginx.ingress.kubernetes.io/auth-secret":"s"}}})");
  node_api::worker node(*this, policies::ingress::served_type);
  node.connect(open("n1"));
  for (const char letter : {'x', 'y'}) {
    put(secrets, "a", "s", content(letter));
    ASSERT_EQ(node.names().size(), 1U);
    EXPECT_EQ(api::string_at(node.table.find({"a", "i"})->body(), {"nginx", "secrets", "auth-secret", "auth"}),
              std::string(20'000, letter));
  }
}

TEST_F(bodies_test, the_garbage_collector_patches_a_partial_object) {
  const auto whole = api::object::parse(R"({"data":{"k":"v"},"metadata":{"namespace":"a","name":"s","uid":"u",
      "deletionTimestamp":"2026-01-01T00:00:00Z","finalizers":["orphan"]}})");
  policies::controllers::owner_graph graph;
  graph.put(secrets, api::partial_copy(*whole));
  const auto plan = policies::controllers::plan_garbage({graph, {}}, "u");
  EXPECT_EQ(controller::call_of(*env->types(), plan.steps.batches.at(0).at(0))->what, apiserver::verb::patch);
}

TEST_F(bodies_test, a_slow_subscriber_gets_the_difference_instead_of_every_version) {
  node_api::worker slow(*this, services);
  slow.connect(open("n1"));
  for (int i = 0; i < 40; ++i)
    put(services, "a", "s", content('x', 1'000'000));
  put(services, "a", "s", content('y'));
  slow.receive();
  pass(std::chrono::milliseconds(100));
  slow.receive();
  EXPECT_LT(slow.changes, 25U);
  EXPECT_EQ(letter_of(slow.table.find({"a", "s"})), 'y');
}

} // namespace
} // namespace troupe::actors::watch_cache

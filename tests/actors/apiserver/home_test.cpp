#include "tests/actors/store/shards/scene.hpp"
#include "tests/support/api_fixture.hpp"
#include <algorithm>
#include <caf/scheduled_actor.hpp>

namespace troupe::actors::apiserver {
namespace {

using namespace std::chrono_literals;

struct home_test : shards::sharded<api_fixture> {
  void send(const call_ptr& c) { self->send(caf::actor_cast<caf::actor>(api), call_atom::value, c); }
  /// The workers' copies of what admission looks at stay as they are.
  void run_without_informers() {
    auto other = [](caf::resumable* job) {
      auto* actor = dynamic_cast<caf::scheduled_actor*>(job);
      return !actor || std::string_view(actor->name()) != "informer";
    };
    for (auto& jobs = sched.jobs;;) {
      auto next = std::find_if(jobs.begin(), jobs.end(), other);
      if (next == jobs.end()) return;
      std::iter_swap(jobs.begin(), next);
      sched.try_run_once();
    }
  }
  /// It would be left when the namespace has gone: who empties it has looked already.
  void expect_nothing_is_created_after_the_mark() {
    send(remove(admin(), namespaces, {"", "a"}));
    run_without_informers();
    constexpr int count = 10;
    for (int i = 0; i < count; ++i)
      send(create(admin(), config_maps, object(R"({"metadata":{"namespace":"a","name":"c)" + std::to_string(i) + "\"}}")));
    run_without_informers();
    pass(2s);
    int removed = 0, refused = 0;
    for (int i = 0; i <= count; ++i)
      self->receive(
        [&](shared<reply>& r) {
          removed += r->code == 200;
          refused += r->code == 403 && r->message().find("because it is being terminated") != std::string::npos;
        },
        caf::after(0ms) >> [] { FAIL() << "no answer"; });
    EXPECT_EQ(removed, 1);
    EXPECT_EQ(refused, count);
  }
};

TEST_F(home_test, nothing_is_created_in_a_namespace_that_is_being_deleted) {
  start_api();
  expect_nothing_is_created_after_the_mark();
}

TEST_F(home_test, a_webhook_selects_by_the_labels_of_a_namespace_that_the_informer_lacks) {
  start_api();
  const resource_path hooks{"admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations"};
  const auto hook = object(R"({"metadata":{"name":"h"},"webhooks":[{"name":"h.example.com","sideEffects":"None",
    "admissionReviewVersions":["v1"],"clientConfig":{"service":{"namespace":"a","name":"absent"}},
    "namespaceSelector":{"matchLabels":{"guarded":"yes"}},
    "rules":[{"apiGroups":[""],"apiVersions":["v1"],"operations":["DELETE"],"resources":["configmaps"]}]}]})");
  ASSERT_EQ(call(create(admin(), hooks, hook)).code, 201);
  const auto source = ask<caf::strong_actor_ptr>(dir, lookup_atom::value, std::string("informer/namespaces"));
  caf::anon_send_exit(caf::actor_cast<caf::actor>(source.value_or(nullptr)), caf::exit_reason::kill);
  put({"", "namespaces"}, "", "new", R"({"metadata":{"name":"new","labels":{"guarded":"yes"}}})");
  put({"", "configmaps"}, "new", "c");
  const auto response = call(remove(admin(), config_maps, {"new", "c"}));
  EXPECT_NE(response.message().find("failed calling webhook"), std::string::npos) << response.message();
}

TEST_F(home_test, nor_is_anything_in_another_shard_than_the_namespace) {
  start_shards();
  cache_defaults.sharded = true;
  start_api();
  add_shard();
  move("configmaps", 1);
  pass(8s);
  ASSERT_EQ(shard_of(*map(), "configmaps"), 1U);
  expect_nothing_is_created_after_the_mark();
  EXPECT_EQ(keys(1, {"", "configmaps"}), 0);
}

} // namespace
} // namespace troupe::actors::apiserver

#include "actors/apiserver/types/types.hpp"
#include "actors/framework/base/send.hpp"
#include "tests/support/simulated_cluster.hpp"

namespace troupe::actors::types {
namespace {

using namespace std::chrono_literals;
using cluster::simulated_cluster;

constexpr auto definition = R"({"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition",
  "metadata":{"name":"backups.example.com"},"spec":{"group":"example.com","scope":"Namespaced",
  "names":{"plural":"backups","kind":"Backup"},"versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":
  {"type":"object","properties":{"spec":{"type":"object","additionalProperties":{"type":"string"}}}}}}]}})";

const apiserver::resource_path backups{"example.com", "v1", "backups"}, config_maps{"", "v1", "configmaps"},
    namespaces{"", "v1", "namespaces"}, definitions{"apiextensions.k8s.io", "v1", "customresourcedefinitions"};

struct types_test : simulated_cluster {
  types_test() {
    start(1);
    EXPECT_EQ(create(definitions, definition).code, 201);
    pass(100ms);
  }
  ~types_test() override { stop(); }

  apiserver::reply create(const apiserver::resource_path& at, const std::string& text) {
    return call(apiserver::create(apiserver::admin(), at, api::json::parse(text).as_object()));
  }
  apiserver::reply backup(const std::string& metadata) {
    return create(backups, R"({"apiVersion":"example.com/v1","kind":"Backup","metadata":{)" + metadata +
                               R"(},"spec":{"to":"tape"}})");
  }
  bool is_gone(const apiserver::resource_path& at, const api::object_key& key) {
    for (int i = 0; i < 300; ++i) {
      if (call(apiserver::get(apiserver::admin(), at, key)).code == 404) return true;
      pass(100ms);
    }
    return false;
  }
};

TEST_F(types_test, a_new_type_is_served_at_once_like_any_other) {
  auto made = backup(R"("name":"b","namespace":"default")");
  ASSERT_EQ(made.code, 201) << made.message();
  EXPECT_EQ(api::string_at(made.object->spec(), {"to"}), "tape");
  EXPECT_EQ(list(backups).size(), 1U);
  EXPECT_EQ(backup(R"("name":"b","namespace":"default")").code, 409);
}

TEST_F(types_test, the_controllers_of_all_types_take_it_in) {
  ASSERT_EQ(create(namespaces, R"({"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop"}})").code, 201);
  ASSERT_EQ(backup(R"("name":"b","namespace":"shop")").code, 201);
  call(apiserver::remove(apiserver::admin(), namespaces, {"", "shop"}));
  EXPECT_TRUE(is_gone(namespaces, {"", "shop"}));
  EXPECT_TRUE(list(backups).empty());

  auto owner = create(config_maps, R"({"apiVersion":"v1","kind":"ConfigMap",
    "metadata":{"name":"owner","namespace":"default"}})");
  auto owned = backup(R"("name":"owned","namespace":"default","ownerReferences":[{"apiVersion":"v1","kind":"ConfigMap",
    "name":"owner","uid":")" +
                      std::string(owner.object->uid()) + "\"}]");
  ASSERT_EQ(owned.code, 201) << owned.message();
  call(apiserver::remove(apiserver::admin(), config_maps, {"default", "owner"}));
  EXPECT_TRUE(is_gone(backups, {"default", "owned"}));
}

TEST_F(types_test, no_object_outlives_its_definition) {
  ASSERT_EQ(backup(R"("name":"held","namespace":"default","finalizers":["example.com/keep"])").code, 201);
  // These are on their way while the definition is deleted.
  auto late = [&](int i) {
    api::json::object body{{"metadata", {{"name", "late-" + std::to_string(i)}, {"namespace", "default"}}},
                           {"apiVersion", "example.com/v1"},
                           {"kind", "Backup"}};
    actors::notify(api, call_atom::value, apiserver::create(apiserver::admin(), backups, std::move(body)));
    sched.try_run_once();
  };
  actors::notify(api, call_atom::value,
                 apiserver::remove(apiserver::admin(), definitions, {"", "backups.example.com"}));
  for (int i = 0; i < 100; ++i)
    late(i);
  pass(1s);
  EXPECT_EQ(list(backups).size(), 1U);
  EXPECT_EQ(backup(R"("name":"new","namespace":"default")").code, 403);
  call(apiserver::merge_patch(apiserver::admin(), backups, {"default", "held"},
                              {{"metadata", {{"finalizers", nullptr}}}}));
  EXPECT_TRUE(is_gone(definitions, {"", "backups.example.com"}));
  EXPECT_EQ(call(apiserver::list(apiserver::admin(), backups)).code, 404);
  EXPECT_EQ(create(definitions, definition).code, 201);
  pass(100ms);
  EXPECT_EQ(backup(R"("name":"new","namespace":"default")").code, 201);
  EXPECT_EQ(list(backups).size(), 1U);
}

TEST_F(types_test, a_webhook_that_does_not_answer_holds_up_only_what_it_matches) {
  const apiserver::resource_path hooks{"admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations"};
  ASSERT_EQ(
      create(hooks, R"({"kind":"ValidatingWebhookConfiguration","metadata":{"name":"c"},"webhooks":[{"name":"a.b.c",
    "sideEffects":"None","admissionReviewVersions":["v1"],"clientConfig":{"service":{"namespace":"default","name":"gone"}},
    "rules":[{"operations":["*"],"apiGroups":["example.com"],"apiVersions":["*"],"resources":["*"]}]}]})")
          .code,
      201);
  pass(100ms);
  EXPECT_EQ(
      backup(R"("name":"b","namespace":"default")").message(),
      R"(Internal error occurred: failed calling webhook "a.b.c": failed to call webhook: service/gone in "default" is not present)");
  EXPECT_EQ(create(config_maps, R"({"kind":"ConfigMap","metadata":{"name":"m","namespace":"default"}})").code, 201);
}

} // namespace
} // namespace troupe::actors::types

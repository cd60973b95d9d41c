#include "actors/framework/base/inspect.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "tests/support/simulated_cluster.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::cluster {
namespace {

struct type_removal : simulated_cluster {
  const apiserver::resource_path definitions{"apiextensions.k8s.io", "v1", "customresourcedefinitions"},
      widgets{"example.com", "v1", "widgets"};

  void SetUp() override { start(1); }
  void TearDown() override { stop(); }

  int create(const apiserver::resource_path& at, std::string_view text) {
    return call(apiserver::create(apiserver::admin(), at, json::parse(text).as_object())).code;
  }
  int remove(const apiserver::resource_path& at, const api::object_key& key) {
    return call(apiserver::remove(apiserver::admin(), at, key)).code;
  }

  /// Also shows that the garbage collector follows the type: it deletes a widget whose owner does not exist.
  void define_and_use_widgets() {
    ASSERT_EQ(create(definitions, R"({"metadata":{"name":"widgets.example.com"},"spec":{"group":"example.com",
      "scope":"Namespaced","names":{"plural":"widgets","kind":"Widget"},"versions":[{"name":"v1","served":true,"storage":true,
      "schema":{"openAPIV3Schema":{"type":"object","x-kubernetes-validations":[{"rule":"self.metadata.name != 'x'"}]}}}]}})"),
              201);
    pass(500ms);
    ASSERT_EQ(
        create(widgets,
               R"({"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"a","namespace":"default"}})"),
        201);
    ASSERT_EQ(
        create(widgets, R"({"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"b","namespace":"default",
      "ownerReferences":[{"apiVersion":"v1","kind":"ConfigMap","name":"gone","uid":"1"}]}})"),
        201);
    pass(500ms);
    EXPECT_EQ(list(widgets).size(), 1U);
  }

  static std::size_t actor_count() { return probe_table::instance().rows().size(); }
  static bool has_widget_metrics() {
    return metrics::instruments::instance().page().find("widgets.example.com") != std::string::npos;
  }
};

TEST_F(type_removal, a_deleted_type_leaves_nothing_behind_and_can_come_back) {
  const auto before = actor_count();
  define_and_use_widgets();
  const std::weak_ptr<const policies::schema::custom_schema> schema =
      env->types()->find("example.com", "v1", "widgets")->custom;
  EXPECT_GT(actor_count(), before);
  EXPECT_TRUE(has_widget_metrics());

  EXPECT_EQ(remove(definitions, {"", "widgets.example.com"}), 200);
  pass(20s);
  EXPECT_EQ(actor_count(), before);
  EXPECT_FALSE(has_widget_metrics());
  EXPECT_TRUE(schema.expired());
  const auto roles = ask<std::string>(dir, inspect_atom::value);
  ASSERT_TRUE(roles);
  EXPECT_THAT(roles.value(), testing::HasSubstr("apiserver"));
  EXPECT_THAT(roles.value(), testing::Not(testing::HasSubstr("widgets")));

  define_and_use_widgets();
}

TEST_F(type_removal, a_type_that_comes_back_at_once_keeps_working) {
  define_and_use_widgets();
  EXPECT_EQ(remove(definitions, {"", "widgets.example.com"}), 200);
  pass(3s);
  define_and_use_widgets();
  pass(15s);
  EXPECT_EQ(list(widgets).size(), 1U);
}

} // namespace
} // namespace troupe::actors::cluster

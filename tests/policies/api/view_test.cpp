#include "policies/api/selector.hpp"
#include "policies/api/views/apps_v1.hpp"
#include <gmock/gmock.h>

namespace troupe::api {
namespace {

TEST(view, reads_nested_fields_lists_and_maps) {
  const auto stored = object::parse(R"({"apiVersion": "apps/v1", "kind": "Deployment",
    "metadata": {"name": "web", "namespace": "shop", "labels": {"app": "web"}, "creationTimestamp": "1970-01-01T00:01:00Z"},
    "spec": {"replicas": 0, "selector": {"matchLabels": {"app": "web"}},
      "strategy": {"rollingUpdate": {"maxSurge": "25%", "maxUnavailable": 1}},
      "template": {"spec": {"containers": [{"name": "a", "args": ["-v"]},
                                           {"name": "b", "resources": {"limits": {"cpu": "250m"}}}]}}}})");
  const appsv1::deployment deployment = *stored;
  EXPECT_EQ(deployment.key(), stored->key());
  EXPECT_EQ(deployment.metadata().creation_timestamp(), time_point(std::chrono::minutes(1)));
  EXPECT_EQ(deployment.spec().replicas(), 0);
  EXPECT_TRUE(label_selector::from(deployment.spec().selector()).value().matches(deployment.labels()));

  const auto rolling = deployment.spec().strategy().rolling_update();
  EXPECT_EQ(rolling.max_surge().value_or(int_or_string()).string(), "25%");
  EXPECT_EQ(rolling.max_unavailable().value_or(int_or_string()).number(), 1);

  const auto containers = deployment.spec().template_().spec().containers();
  EXPECT_EQ(std::ranges::count_if(containers, [](auto each) { return each.args().contains("-v"); }), 1);
  EXPECT_EQ(containers[1].resources().limits()["cpu"].milli(), 250);
  std::map<std::string_view, std::string_view> labels(deployment.labels().begin(), deployment.labels().end());
  EXPECT_THAT(labels, testing::ElementsAre(testing::Pair("app", "web")));
}

TEST(view, missing_and_mistyped_fields_have_zero_values) {
  const auto document = json::parse(R"({"spec": {"replicas": "three", "template": 7, "paused": null}})");
  const appsv1::deployment deployment = document;
  EXPECT_TRUE(deployment.spec());
  EXPECT_FALSE(deployment.spec().template_());
  EXPECT_EQ(deployment.spec().replicas(), std::nullopt);
  EXPECT_FALSE(deployment.spec().paused());
  EXPECT_EQ(deployment.status().replicas(), 0);
  EXPECT_EQ(deployment.spec().template_().spec().containers()[3].name(), "");
  EXPECT_EQ(deployment.labels().find("app"), std::nullopt);
  EXPECT_FALSE(label_selector::from(deployment.spec().selector()).value().matches(deployment.labels()));
}

static_assert(sizeof(corev1::pod) == sizeof(void*));
static_assert(!std::is_convertible_v<corev1::pod_spec, corev1::pod_status>);
static_assert(!std::is_convertible_v<corev1::node, corev1::pod>);
static_assert(std::ranges::forward_range<list_view<corev1::container>>);

} // namespace
} // namespace troupe::api

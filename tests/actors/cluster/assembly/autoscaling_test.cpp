#include "tests/support/simulated_cluster.hpp"

namespace troupe::actors::cluster {
namespace {

const apiserver::resource_path scaled_type{"apps", "v1", "deployments"},
    autoscaler_type{"autoscaling", "v2", "horizontalpodautoscalers"}, pod_metrics{"metrics.k8s.io", "v1beta1", "pods"},
    node_metrics{"metrics.k8s.io", "v1beta1", "nodes"};

json::object loaded_deployment() {
  return json::parse(R"({"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web","namespace":"default"},
    "spec":{"replicas":1,"selector":{"matchLabels":{"app":"web"}},"template":{"metadata":{"labels":{"app":"web"},
    "annotations":{"troupe.dev/hollow-usage":"800m,64Mi"}},"spec":{"containers":[{"name":"main","image":"web:1",
    "resources":{"requests":{"cpu":"1"}}}]}}}})")
      .as_object();
}

json::object autoscaler() {
  return json::parse(R"({"apiVersion":"autoscaling/v2","kind":"HorizontalPodAutoscaler",
    "metadata":{"name":"web","namespace":"default"},"spec":{"minReplicas":1,"maxReplicas":4,
    "scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"web"},
    "behavior":{"scaleDown":{"stabilizationWindowSeconds":0}},
    "metrics":[{"type":"Resource","resource":{"name":"cpu","target":{"type":"Utilization","averageUtilization":50}}}]}})")
      .as_object();
}

struct autoscaled : simulated_cluster {
  std::int64_t replicas() {
    return api::int_at(call(apiserver::get(apiserver::admin(), scaled_type, {"default", "web"})).object->spec(),
                       {"replicas"});
  }
  bool reaches(std::int64_t wanted) {
    for (int minute = 0; minute < 15; ++minute) {
      if (replicas() == wanted) return true;
      pass(60s);
    }
    return false;
  }
  std::string condition(std::string_view type) {
    auto found = call(apiserver::get(apiserver::admin(), autoscaler_type, {"default", "web"}));
    if (auto* all = api::array_at(found.object->status(), {"conditions"}))
      for (auto& c : *all)
        if (api::string_at(c, {"type"}) == type) return std::string(api::string_at(c, {"reason"}));
    return "none";
  }
};

TEST(autoscaling, replicas_follow_what_pods_use) {
  autoscaled c;
  c.start(3);
  ASSERT_EQ(c.call(apiserver::create(apiserver::admin(), scaled_type, loaded_deployment())).code, 201);
  c.pass(10s);
  auto used = c.list(pod_metrics);
  ASSERT_EQ(used.size(), 1u);
  EXPECT_EQ(api::string_at(api::array_at(used[0]->body(), {"containers"})->at(0), {"usage", "cpu"}), "800m");
  EXPECT_EQ(api::string_at(used[0]->labels(), {"app"}), "web");
  EXPECT_EQ(c.list(node_metrics).size(), 3u);
  auto none = c.call(apiserver::get(apiserver::admin(), pod_metrics, {"default", "none"}));
  EXPECT_EQ(none.code, 404);
  EXPECT_EQ(none.message(), "pods \"none\" not found");

  ASSERT_EQ(c.call(apiserver::create(apiserver::admin(), autoscaler_type, autoscaler())).code, 201);
  EXPECT_TRUE(c.reaches(4)) << c.replicas() << " replicas, " << c.condition("ScalingActive");
  c.pass(60s);
  EXPECT_EQ(c.condition("ScalingActive"), "ValidMetricFound");
  EXPECT_EQ(c.condition("ScalingLimited"), "TooManyReplicas");
  auto idle =
      json::parse(R"({"spec":{"template":{"metadata":{"annotations":{"troupe.dev/hollow-usage":"100m,1Mi"}}}}})")
          .as_object();
  EXPECT_EQ(c.call(apiserver::strategic_patch(apiserver::admin(), scaled_type, {"default", "web"}, idle)).code, 200);
  EXPECT_TRUE(c.reaches(1)) << c.replicas() << " replicas, " << c.condition("ScalingActive");
  c.stop();
}

TEST(autoscaling, a_long_list_of_metrics_does_not_overflow_the_stack) {
  autoscaled c;
  c.start(1);
  ASSERT_EQ(c.call(apiserver::create(apiserver::admin(), scaled_type, loaded_deployment())).code, 201);
  c.pass(10s);
  auto body = autoscaler();
  const auto metric = json::parse(
      R"({"type":"Pods","pods":{"metric":{"name":"m"},"target":{"type":"AverageValue","averageValue":"1"}}})");
  api::set_at(body, {"spec", "metrics"}, json::array(12'000, metric));
  ASSERT_EQ(c.call(apiserver::create(apiserver::admin(), autoscaler_type, std::move(body))).code, 201);
  c.pass(2s);
  EXPECT_EQ(c.condition("ScalingActive"), "FailedGetPodsMetric");
  c.stop();
}

} // namespace
} // namespace troupe::actors::cluster

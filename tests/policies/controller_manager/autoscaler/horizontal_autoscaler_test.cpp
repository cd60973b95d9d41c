#include "policies/controller_manager/autoscaler/horizontal_autoscaler.hpp"
#include "policies/framework/controller/condition.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gmock/gmock.h>

namespace troupe::policies::controllers {
namespace {

using testing::ElementsAre;

/// A target with one pod that uses what a test says.
struct scene {
  api::object_ptr hpa = object("{'metadata':{'name':'web','namespace':'d'},'spec':{'minReplicas':1,'maxReplicas':10,"
                               "'metrics':[{'type':'Resource','resource':{'name':'cpu','target':{'type':'Utilization',"
                               "'averageUtilization':50}}}]}}");
  json::object scale = document("{'spec':{'replicas':1},'status':{'replicas':1,'selector':'app=web'}}");
  std::vector<api::object_ptr> pods{
      object("{'metadata':{'name':'p','namespace':'d'},'spec':{'containers':[{'name':'c','resources':{'requests':"
             "{'cpu':'1'}}}]},'status':{'phase':'Running','startTime':'2020-01-01T00:00:00Z','conditions':[{'type':"
             "'Ready','status':'True','lastTransitionTime':'2020-01-01T00:00:00Z'}]}}")};
  std::vector<api::object_ptr> metrics;
  std::vector<error_or<api::object_ptr>> answers{
      nullptr, troupe::failure("no custom metrics API (custom.metrics.k8s.io) registered")};
  std::vector<std::string> rivals;
  autoscaler_memory memory;
  look_time when{noon(), noon()};

  void uses(std::int64_t milli) {
    metrics = {object(fmt::format("{{'metadata':{{'name':'p','namespace':'d'}},'timestamp':'{}','window':'15s',"
                                  "'containers':[{{'name':'c','usage':{{'cpu':'{}m'}}}}]}}",
                                  api::format_time(noon()), milli))};
  }
  autoscaler_plan look(std::int64_t replicas = 1) {
    api::set_at(scale, {"spec", "replicas"}, replicas);
    return plan_autoscaler(hpa, scale, {replicas, pods, std::span<const api::object_ptr>(metrics), answers}, rivals,
                           memory, {}, when);
  }
};

std::string said(const autoscaler_plan& p, std::string_view type) {
  auto* c = condition(p.status, type);
  if (!c) return "none";
  return fmt::format("{} {}: {}", std::string_view(c->at("status").as_string()),
                     std::string_view(c->at("reason").as_string()), std::string_view(c->at("message").as_string()));
}

std::vector<std::string> events_of(const autoscaler_plan& p) {
  std::vector<std::string> out;
  for (auto& e : p.events)
    out.push_back((e.warning ? "Warning " : "Normal ") + e.reason + " " + e.message);
  return out;
}

TEST(horizontal_autoscaler, scales_and_says_why) {
  scene s;
  s.uses(1500);
  auto p = s.look();
  ASSERT_EQ(p.replicas, 3);
  EXPECT_EQ(said(p, "ScalingActive"), "True ValidMetricFound: the HPA was able to successfully calculate a replica "
                                      "count from cpu resource utilization (percentage of request)");
  EXPECT_EQ(said(p, "ScalingLimited"), "False DesiredWithinRange: the desired count is within the acceptable range");
  scale_changed(p, s.hpa, s.memory, s.when);
  EXPECT_THAT(events_of(p), ElementsAre("Normal SuccessfulRescale New size: 3; reason: cpu resource utilization "
                                        "(percentage of request) above target"));
  EXPECT_EQ(said(p, "AbleToScale"), "True SucceededRescale: the HPA controller was able to update the target scale to "
                                    "3");
  EXPECT_EQ(api::int_at(p.status, {"desiredReplicas"}), 3);
  EXPECT_EQ(api::string_at(p.status, {"lastScaleTime"}), api::format_time(noon()));
  auto& metric = api::array_at(p.status, {"currentMetrics"})->at(0);
  EXPECT_EQ(api::int_at(metric, {"resource", "current", "averageUtilization"}), 150);
  EXPECT_EQ(api::string_at(metric, {"resource", "current", "averageValue"}), "1500m");
}

TEST(horizontal_autoscaler, leaves_alone_what_is_right) {
  scene s;
  s.uses(500);
  auto p = s.look();
  EXPECT_FALSE(p.replicas);
  EXPECT_TRUE(p.events.empty());
  EXPECT_EQ(said(p, "AbleToScale"), "True ReadyForNewScale: recommended size matches current size");
}

TEST(horizontal_autoscaler, remembers_by_a_clock_that_does_not_jump) {
  scene s;
  s.uses(5000);
  (void)s.look(10);
  s.uses(100);
  s.when.now += std::chrono::hours(1);
  EXPECT_FALSE(s.look(10).replicas) << "the load was there a moment ago";
  s.when.steady += std::chrono::minutes(6);
  s.when.now -= std::chrono::hours(2);
  EXPECT_EQ(s.look(10).replicas, 1);
}

TEST(horizontal_autoscaler, tells_of_missing_figures) {
  scene s;
  auto p = s.look();
  EXPECT_FALSE(p.replicas);
  const std::string why = "failed to get cpu utilization: unable to get metrics for resource cpu: no metrics returned "
                          "from resource metrics API";
  EXPECT_EQ(said(p, "ScalingActive"),
            "False FailedGetResourceMetric: the HPA was unable to compute the replica count: " + why);
  EXPECT_EQ(api::array_at(p.status, {"currentMetrics"})->size(), 1u);
  EXPECT_FALSE(s.look(0).status.contains("currentMetrics")) << "nobody looked at them";
  EXPECT_THAT(events_of(p), ElementsAre("Warning FailedGetResourceMetric " + why,
                                        "Warning FailedComputeMetricsReplicas invalid metrics (1 invalid out of 1), "
                                        "first error is: failed to get cpu resource metric value: " +
                                            why));
}

TEST(horizontal_autoscaler, keeps_within_its_bounds_without_any_metric) {
  scene s;
  EXPECT_EQ(s.look(12).replicas, 10);
  EXPECT_EQ(s.look(12).reason, "Current number of replicas above Spec.MaxReplicas");
  s.hpa = object("{'metadata':{'name':'web','namespace':'d'},'spec':{'minReplicas':3,'maxReplicas':10}}");
  EXPECT_EQ(s.look(1).replicas, 3);
}

TEST(horizontal_autoscaler, is_off_while_the_target_has_no_replicas) {
  scene s;
  auto p = s.look(0);
  EXPECT_FALSE(p.replicas);
  EXPECT_EQ(said(p, "ScalingActive"),
            "False ScalingDisabled: scaling is disabled since the replica count of the target is zero");
}

TEST(horizontal_autoscaler, does_not_shrink_while_a_metric_is_missing) {
  scene s;
  s.hpa = object("{'metadata':{'name':'web','namespace':'d'},'spec':{'minReplicas':1,'maxReplicas':10,'metrics':["
                 "{'type':'Resource','resource':{'name':'cpu','target':{'averageUtilization':50}}},"
                 "{'type':'Pods','pods':{'metric':{'name':'hits'},'target':{'averageValue':'5'}}}]}}");
  s.uses(100);
  auto p = s.look(2);
  EXPECT_FALSE(p.replicas);
  EXPECT_EQ(
      said(p, "ScalingActive"),
      "False FailedGetPodsMetric: the HPA was unable to compute the replica count: unable to get metric hits: "
      "unable to fetch metrics from custom metrics API: no custom metrics API (custom.metrics.k8s.io) registered");
  s.uses(4000);
  EXPECT_TRUE(s.look(1).replicas) << "more load is more load, whatever the other one says";
}

TEST(horizontal_autoscaler, refuses_pods_that_others_scale) {
  scene s;
  s.uses(1500);
  s.rivals = {"{web d}", "{web2 d}"};
  auto p = s.look();
  EXPECT_FALSE(p.replicas);
  EXPECT_EQ(said(p, "ScalingActive"), "False AmbiguousSelector: pods by selector app=web are controlled by multiple "
                                      "HPAs: [{web d} {web2 d}]");
}

TEST(horizontal_autoscaler, tells_of_a_target_that_is_not_there) {
  scene s;
  auto p = without_scale(s.hpa, "deployments.apps \"web\" not found", noon());
  EXPECT_EQ(said(p, "AbleToScale"), "False FailedGetScale: the HPA controller was unable to get the target's current "
                                    "scale: deployments.apps \"web\" not found");
  EXPECT_THAT(events_of(p), ElementsAre("Warning FailedGetScale deployments.apps \"web\" not found"));
}

TEST(horizontal_autoscaler, tells_of_a_scale_that_it_could_not_change) {
  scene s;
  s.uses(1500);
  auto p = s.look();
  scale_not_changed(p, s.hpa, "conflict", noon());
  EXPECT_EQ(said(p, "AbleToScale"),
            "False FailedUpdateScale: the HPA controller was unable to update the target scale: conflict");
  EXPECT_EQ(api::int_at(p.status, {"desiredReplicas"}), 0);
  EXPECT_TRUE(s.memory.added.empty());
}

/// An autoscaler for a queue, which keeps its status from one sync to the next.
struct queue_scene : scene {
  json::object body = document(
      "{'metadata':{'name':'web','namespace':'d','generation':4},'spec':{'minReplicas':0,'maxReplicas':9,'metrics':["
      "{'type':'External','external':{'metric':{'name':'q'},'target':{'type':'AverageValue','averageValue':'10'}}}],"
      "'behavior':{'scaleDown':{'stabilizationWindowSeconds':0}}}}");

  autoscaler_plan sync(std::int64_t replicas, int length) {
    hpa = api::object::make(body);
    answers.assign(1, object(fmt::format("{{'items':[{{'value':'{}'}}]}}", length)));
    api::set_at(scale, {"status", "replicas"}, replicas);
    auto out = look(replicas);
    body["status"] = out.status;
    return out;
  }
};

TEST(horizontal_autoscaler, scales_to_zero_and_back) {
  queue_scene s;
  const auto down = s.sync(2, 0);
  EXPECT_EQ(down.replicas, 0);
  EXPECT_EQ(condition_reason(down.status, "ScaledToZero"), "ScaledToZero") << "before the scale is written";
  EXPECT_EQ(api::int_at(down.status, {"observedGeneration"}), 4);
  EXPECT_EQ(api::int_at(*condition(down.status, "ScalingActive"), {"observedGeneration"}), 4);
  EXPECT_FALSE(s.sync(0, 0).replicas);
  s.memory = {};
  EXPECT_EQ(s.sync(0, 25).replicas, 3);
  EXPECT_EQ(condition_reason(s.sync(3, 30).status, "ScaledToZero"), "NotScaledToZero");
  EXPECT_FALSE(s.sync(0, 30).replicas) << "a user has paused the workload";
}

TEST(horizontal_autoscaler, leaves_zero_with_a_percent_policy_or_a_new_minimum) {
  queue_scene s;
  api::set_at(s.body, {"spec", "behavior", "scaleUp"},
              document("{'policies':[{'type':'Percent','value':100,'periodSeconds':15}]}"));
  ASSERT_EQ(s.sync(1, 0).replicas, 0);
  EXPECT_EQ(s.sync(0, 50).replicas, 1);
  api::set_at(s.body, {"spec", "minReplicas"}, 2);
  EXPECT_EQ(s.sync(0, 0).replicas, 2);
}

} // namespace
} // namespace troupe::policies::controllers

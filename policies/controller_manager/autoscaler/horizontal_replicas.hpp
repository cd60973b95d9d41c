#pragma once
#include "policies/api/object.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/time.hpp"
#include "policies/api/views/autoscaling_v2.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <cstdint>
#include <map>
#include <span>
#include <string>

namespace troupe::policies::controllers {

/// Names and defaults are those of kube-controller-manager's flags.
struct autoscaler_config {
  double tolerance = 0.1;                                          ///< where the autoscaler names none
  api::duration downscale_stabilization = std::chrono::minutes(5); ///< where it has no behavior of its own
  api::duration cpu_initialization_period = std::chrono::minutes(5);
  api::duration initial_readiness_delay = std::chrono::seconds(30);
};

/// How far usage may be from its target before anything is scaled.
struct tolerances {
  double down = 0.1, up = 0.1;
  [[nodiscard]] bool covers(double ratio) const noexcept { return 1 - down <= ratio && ratio <= 1 + up; }
};

/// What the autoscaler's target has.
struct scaled_pods {
  std::int64_t replicas = 0;             ///< `spec.replicas` of its scale
  std::span<const api::object_ptr> pods; ///< those that its selector chooses
  /// Their PodMetrics, or why there are none.
  error_or<std::span<const api::object_ptr>> metrics;
  std::span<const error_or<api::object_ptr>> answers{}; ///< by the places of the autoscaler's metrics
};

/// What one resource metric asks for: a share of what pods request, or an amount for each.
struct resource_target {
  std::string resource;         ///< "cpu", "memory"
  std::string container;        ///< empty: all of a pod together
  std::int64_t utilization = 0; ///< percent of the request; 0: `average_milli` counts
  std::int64_t average_milli = 0;
};

/// How many replicas a metric wants, and what was measured.
struct replica_proposal {
  std::int64_t replicas = 0;
  std::int64_t utilization = 0; ///< percent; of a target that is a share
  std::int64_t average_milli = 0;
};

/// Pods without figures count against a change, in either direction; pods that are not ready yet count against more.
[[nodiscard]] error_or<replica_proposal> propose_replicas(const resource_target& target, const scaled_pods& of,
                                                          const tolerances& tolerated, const autoscaler_config& config,
                                                          api::time_point now);
/// The same for figures of another kind: thousandths by the names of pods, and what each should have.
[[nodiscard]] error_or<replica_proposal> propose_replicas(std::span<const std::pair<std::string, std::int64_t>> figures,
                                                          std::int64_t average_milli, const scaled_pods& of,
                                                          const tolerances& tolerated);

// Metrics of an autoscaler that an adapter serves: `Pods`, `Object` and `External`.

/// A request to custom.metrics.k8s.io or external.metrics.k8s.io, in the parts of its path.
struct metric_question {
  std::string group, version, ns, resource, name, metric;
  std::map<std::string, std::string> query;
};

/// Whether one of `spec.metrics` is of such a type.
[[nodiscard]] bool needs_adapter(autoscalingv2::metric_spec metric) noexcept;
/// What is to be asked for it, or why nobody can be. `selector` chooses the target's pods.
[[nodiscard]] error_or<metric_question> question_for(autoscalingv2::metric_spec metric, std::string_view ns,
                                                     std::string_view selector, const schema::registry& types);

/// One metric of an autoscaler: what it proposes, or why it cannot.
struct judged_metric {
  std::int64_t replicas = 0;
  std::string name;
  api::json::object status{{"type", ""}};
  std::string failure;            ///< with its kind in front; empty: it was judged
  std::string_view failed_reason; ///< "FailedGetResourceMetric"
  std::string why;                ///< for condition and event
};
[[nodiscard]] judged_metric failed_metric(std::string_view reason, std::string why, const std::string& failure);

/// From the adapter's answer. `present`: `status.replicas` of the target's scale.
[[nodiscard]] judged_metric judge_answer(autoscalingv2::metric_spec metric, const error_or<api::object_ptr>& answer,
                                         std::string_view ns, const scaled_pods& target, std::int64_t present,
                                         const tolerances& tolerated);

} // namespace troupe::policies::controllers

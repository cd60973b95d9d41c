#pragma once
#include "policies/api/schema/registry.hpp"
#include "policies/api/views/autoscaling_v2.hpp"
#include "policies/controller_manager/autoscaler/horizontal_replicas.hpp"
#include "policies/text/error.hpp"
#include <map>

/// Metrics of an autoscaler that an adapter serves: `Pods`, `Object` and `External`.
namespace troupe::policies::controllers {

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

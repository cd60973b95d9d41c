#include "policies/controller_manager/autoscaler/horizontal_autoscaler.hpp"
#include "policies/api/quantity.hpp"
#include "policies/controller_manager/autoscaler/horizontal_sources.hpp"
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

constexpr std::string_view able = "AbleToScale", active = "ScalingActive", limited = "ScalingLimited";

/// Unlike other controllers, this one tells of a new message alone as well.
void set_autoscaler_condition(json::object& status, std::string_view type, bool is, std::string_view reason,
                              std::string_view message, api::time_point now) {
  auto& member = status["conditions"];
  auto& all = member.is_array() ? member.get_array() : member.emplace_array();
  json::object* found = nullptr;
  for (auto& c : all)
    if (c.is_object() && api::string_at(c, {"type"}) == type) found = &c.get_object();
  if (!found) found = &all.emplace_back(json::object{{"type", type}}).get_object();
  std::string_view text = is ? "True" : "False";
  if (api::string_at(*found, {"status"}) != text) (*found)["lastTransitionTime"] = api::format_time(now);
  (*found)["status"] = text;
  (*found)["reason"] = reason;
  (*found)["message"] = message;
}

event note(const api::object_ptr& about, bool warning, std::string_view reason, std::string message) {
  return {about, warning, std::string(reason), std::move(message)};
}

/// The status as it was, in memory of its own.
autoscaler_plan begin_plan(const api::object_ptr& autoscaler) {
  autoscaler_plan out;
  out.status = json::object(autoscaler->status(), json::storage_ptr());
  return out;
}

void set_replicas(json::object& status, std::int64_t current, std::int64_t desired) {
  status["currentReplicas"] = current;
  status["desiredReplicas"] = desired;
}

judged_metric judge_resource(const json::value& metric, bool of_container, const scaled_pods& target,
                             const tolerances& tolerated, const autoscaler_config& config, api::time_point now) {
  std::string_view member = of_container ? "containerResource" : "resource";
  resource_target t;
  t.resource = api::string_at(metric, {member, "name"});
  t.container = api::string_at(metric, {member, "container"});
  t.utilization = api::int_at(metric, {member, "target", "averageUtilization"});
  const auto* average = api::find(metric, {member, "target", "averageValue"});
  if (average && average->is_string()) {
    t.utilization = 0;
    if (auto q = api::quantity::parse(std::string_view(average->get_string()))) t.average_milli = q->milli();
  }
  auto reason = of_container ? "FailedGetContainerResourceMetric" : "FailedGetResourceMetric";
  auto failure = of_container ? fmt::format("failed to get {} container metric value: ", t.container)
                              : fmt::format("failed to get {} resource metric value: ", t.resource);
  if (t.utilization == 0 && !average)
    return failed_metric(reason,
                         "invalid resource metric source: neither an average utilization target nor an average value "
                         "(usage) target was set",
                         failure);
  auto proposal = propose_replicas(t, target, tolerated, config, now);
  if (!proposal)
    return failed_metric(
        reason, fmt::format("failed to get {} {}: {}", t.resource, average ? "usage" : "utilization", proposal.error()),
        failure);
  judged_metric out;
  out.replicas = proposal->replicas;
  json::object current{{"averageValue", api::quantity::from_milli(proposal->average_milli).text()}};
  if (t.utilization > 0) {
    current["averageUtilization"] = proposal->utilization;
    out.name =
        fmt::format("{} {}resource utilization (percentage of request)", t.resource, of_container ? "container " : "");
  } else {
    out.name = t.resource + " resource";
  }
  json::object source{{"name", t.resource}, {"current", std::move(current)}};
  if (of_container) source["container"] = t.container;
  out.status = {{"type", of_container ? "ContainerResource" : "Resource"}, {member, std::move(source)}};
  return out;
}

tolerances tolerances_of(const json::object& spec, const autoscaler_config& config) {
  tolerances out{config.tolerance, config.tolerance};
  constexpr double thousand = 1000;
  auto read = [&](std::string_view direction, double& to) {
    if (auto q = api::quantity::parse(api::string_at(spec, {"behavior", direction, "tolerance"})))
      to = static_cast<double>(q->milli()) / thousand;
  };
  read("scaleUp", out.up);
  read("scaleDown", out.down);
  return out;
}

/// What all metrics together want.
struct judgement {
  std::optional<std::int64_t> replicas; ///< none: nothing may be done
  std::string metric;                   ///< that wants the most
};

judgement judge_metrics(autoscaler_plan& out, const api::object_ptr& autoscaler, const json::object& scale,
                        const scaled_pods& target, const std::vector<std::string>& rivals,
                        const autoscaler_config& config, api::time_point now) {
  auto refuse = [&](std::string_view event_reason, std::string_view reason, std::string_view condition_text,
                    const std::string& text) {
    out.events.push_back(note(autoscaler, true, event_reason, text));
    set_autoscaler_condition(out.status, active, false, reason, condition_text, now);
    out.events.push_back(note(autoscaler, true, "FailedComputeMetricsReplicas", text));
    return judgement{};
  };
  auto selector = api::string_at(scale, {"status", "selector"});
  if (selector.empty())
    return refuse("SelectorRequired", "InvalidSelector", "the HPA target's scale is missing a selector",
                  "selector is required");
  if (!rivals.empty()) {
    auto text =
        fmt::format("pods by selector {} are controlled by multiple HPAs: [{}]", selector, fmt::join(rivals, " "));
    return refuse("AmbiguousSelector", "AmbiguousSelector", text, text);
  }
  judgement best;
  std::size_t failures = 0, count = 0;
  std::optional<judged_metric> first_failure;
  json::array statuses;
  auto tolerated = tolerances_of(autoscaler->spec(), config);
  if (auto* metrics = api::array_at(autoscaler->spec(), {"metrics"}))
    for (auto& metric : *metrics) {
      auto type = api::string_at(metric, {"type"});
      const auto answer = count < target.answers.size() ? target.answers[count]
                                                        : tl::unexpected<std::string>("the metric was not requested");
      ++count;
      auto judged = needs_adapter(metric)
                        ? judge_answer(metric, answer, autoscaler->ns(), target,
                                       api::int_at(scale, {"status", "replicas"}), tolerated)
                        : judge_resource(metric, type == "ContainerResource", target, tolerated, config, now);
      statuses.push_back(judged.status);
      if (!judged.failure.empty()) {
        out.events.push_back(note(autoscaler, true, judged.failed_reason, judged.why));
        if (++failures == 1) first_failure = std::move(judged);
      } else if (!best.replicas || judged.replicas > *best.replicas) {
        best = {judged.replicas, judged.name};
      }
    }
  out.status["currentMetrics"] = std::move(statuses);
  // With a metric missing, nobody knows whether fewer would do.
  if (failures > 0 && (failures >= count || *best.replicas < target.replicas)) {
    set_autoscaler_condition(out.status, active, false, first_failure->failed_reason,
                             "the HPA was unable to compute the replica count: " + first_failure->why, now);
    out.events.push_back(note(autoscaler, true, "FailedComputeMetricsReplicas",
                              fmt::format("invalid metrics ({} invalid out of {}), first error is: {}", failures, count,
                                          first_failure->failure)));
    return {};
  }
  if (!best.replicas) return {};
  set_autoscaler_condition(out.status, active, true, "ValidMetricFound",
                           "the HPA was able to successfully calculate a replica count from " + best.metric, now);
  return best;
}

} // namespace

autoscaler_plan without_scale(const api::object_ptr& autoscaler, const std::string& error, api::time_point now) {
  auto out = begin_plan(autoscaler);
  out.events.push_back(note(autoscaler, true, "FailedGetScale", error));
  set_autoscaler_condition(out.status, able, false, "FailedGetScale",
                           "the HPA controller was unable to get the target's current scale: " + error, now);
  return out;
}

autoscaler_plan plan_autoscaler(const api::object_ptr& autoscaler, const json::object& scale, const scaled_pods& target,
                                const std::vector<std::string>& rivals, autoscaler_memory& memory,
                                const autoscaler_config& config, const look_time& when) {
  auto out = begin_plan(autoscaler);
  auto& spec = autoscaler->spec();
  const auto now = when.now;
  set_autoscaler_condition(out.status, able, true, "SucceededGetScale",
                           "the HPA controller was able to get the target's current scale", now);
  const auto current = out.current = target.replicas;
  const auto fewest = min_replicas(spec), most = api::int_at(spec, {"maxReplicas"});
  if (memory.recommendations.empty()) memory.recommendations.push_back({when.steady, current});
  out.status.erase("currentMetrics"); // Those of this look, if it comes to them.
  if (current == 0 && fewest != 0) {
    set_autoscaler_condition(out.status, active, false, "ScalingDisabled",
                             "scaling is disabled since the replica count of the target is zero", now);
    set_replicas(out.status, current, current);
    return out;
  }
  if (current > most || current < fewest) {
    out.reason = current > most ? "Current number of replicas above Spec.MaxReplicas"
                                : "Current number of replicas below Spec.MinReplicas";
    out.replicas = current > most ? most : fewest;
    set_replicas(out.status, current, *out.replicas);
    return out;
  }
  auto judged = judge_metrics(out, autoscaler, scale, target, rivals, config, now);
  if (!judged.replicas) {
    set_replicas(out.status, current, api::int_at(out.status, {"desiredReplicas"}));
    return out;
  }
  const auto wanted = *judged.replicas;
  out.reason = wanted > current ? judged.metric + " above target" : wanted < current ? "All metrics below target" : "";
  auto allowed = limit_replicas(spec, memory, current, wanted, config, when.steady);
  set_autoscaler_condition(out.status, able, true, allowed.able_reason, allowed.able_message, now);
  set_autoscaler_condition(out.status, limited, allowed.limited, allowed.limit_reason, allowed.limit_message, now);
  if (allowed.replicas != current) out.replicas = allowed.replicas;
  set_replicas(out.status, current, allowed.replicas);
  return out;
}

void scale_changed(autoscaler_plan& plan, const api::object_ptr& autoscaler, autoscaler_memory& memory,
                   const look_time& when) {
  set_autoscaler_condition(plan.status, able, true, "SucceededRescale",
                           fmt::format("the HPA controller was able to update the target scale to {}", *plan.replicas),
                           when.now);
  plan.events.push_back(note(autoscaler, false, "SuccessfulRescale",
                             fmt::format("New size: {}; reason: {}", *plan.replicas, plan.reason)));
  memory.scaled(autoscaler->spec(), plan.current, *plan.replicas, when.steady);
  plan.status["lastScaleTime"] = api::format_time(when.now);
}

void scale_not_changed(autoscaler_plan& plan, const api::object_ptr& autoscaler, const std::string& error,
                       api::time_point now) {
  plan.events.push_back(note(autoscaler, true, "FailedRescale",
                             fmt::format("New size: {}; reason: {}; error: {}", *plan.replicas, plan.reason, error)));
  set_autoscaler_condition(plan.status, able, false, "FailedUpdateScale",
                           "the HPA controller was unable to update the target scale: " + error, now);
  plan.status["desiredReplicas"] = api::int_at(autoscaler->status(), {"desiredReplicas"});
}

} // namespace troupe::policies::controllers

#include "policies/controller_manager/autoscaler/horizontal_autoscaler.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/autoscaling_v2.hpp"
#include "policies/api/editors/meta_v1.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/views/autoscaling_v1.hpp"
#include "policies/api/views/autoscaling_v2.hpp"
#include "policies/controller_manager/autoscaler/horizontal_replicas.hpp"
#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <limits>

namespace troupe::policies::controllers {

namespace {

using entries = std::vector<autoscaler_memory::entry>;

constexpr std::string_view up_stabilized = "recent recommendations were lower than current one, applying the lowest "
                                           "recent recommendation",
                           down_stabilized = "recent recommendations were higher than current one, applying the "
                                             "highest recent recommendation",
                           ready = "recommended size matches current size",
                           too_fast = "the desired replica count is increasing faster than the maximum scale rate",
                           too_fast_down = "the desired replica count is decreasing faster than the maximum scale rate",
                           too_many = "the desired replica count is more than the maximum replica count",
                           too_few = "the desired replica count is less than the minimum replica count",
                           in_range = "the desired count is within the acceptable range";

/// Rules of one direction, with Kubernetes' defaults where they say nothing.
struct scaling_rules {
  struct rate {
    bool percent = false;
    std::int64_t value = 0;
    api::duration period{};
  };
  api::duration window{};
  std::string_view select = "Max";
  std::vector<rate> rates;
};

scaling_rules rules_of(autoscalingv2::horizontal_pod_autoscaler_behavior behavior, bool up, api::duration window) {
  const auto rules = up ? behavior.scale_up() : behavior.scale_down();
  constexpr auto usual_period = std::chrono::seconds(15);
  scaling_rules out;
  out.window = std::chrono::seconds(
      rules.stabilization_window_seconds().value_or(std::chrono::duration_cast<std::chrono::seconds>(window).count()));
  out.select = rules.select_policy().value_or("Max");
  for (const auto policy : rules.policies())
    out.rates.push_back({policy.type() == "Percent", policy.value(), std::chrono::seconds(policy.period_seconds())});
  if (!out.rates.empty()) return out;
  out.rates.push_back({true, 100, usual_period});
  if (up) out.rates.push_back({false, 4, usual_period});
  return out;
}

api::duration longest(const scaling_rules& rules) {
  api::duration out{};
  for (auto& r : rules.rates)
    out = std::max(out, r.period);
  return out;
}

void forget_before(entries& all, api::time_point when) {
  std::erase_if(all, [=](auto& e) { return e.at < when; });
}

std::int64_t changed_within(const entries& changes, api::duration period, api::time_point now) {
  std::int64_t out = 0;
  for (auto& e : changes)
    if (e.at > now - period) out += e.replicas;
  return out;
}

/// The most or the fewest replicas that the rates allow now.
std::int64_t rate_limit(const scaling_rules& rules, const autoscaler_memory& memory, std::int64_t current, bool up,
                        api::time_point now) {
  if (rules.select == "Disabled") return current;
  const bool highest = (rules.select == "Min") != up; ///< the larger of two numbers counts
  std::optional<std::int64_t> out;
  for (auto& r : rules.rates) {
    auto at_start =
        current - changed_within(memory.added, r.period, now) + changed_within(memory.removed, r.period, now);
    auto share = static_cast<double>(r.value) / 100;
    auto allowed = !r.percent ? (up ? at_start + r.value : at_start - r.value)
                   : up       ? static_cast<std::int64_t>(std::ceil(static_cast<double>(at_start) * (1 + share)))
                              : static_cast<std::int64_t>(static_cast<double>(at_start) * (1 - share));
    out = !out ? allowed : highest ? std::max(*out, allowed) : std::min(*out, allowed);
  }
  if (!out) return current;
  // A percentage of zero replicas would never start the first pod.
  return up ? std::max<std::int64_t>({*out, current, 1}) : std::min(*out, current);
}

/// Without behavior: down only to the highest recommendation of the last minutes, up to twice as many at a time.
limited_replicas by_default_rules(autoscaler_spec spec, autoscaler_memory& memory, std::int64_t current,
                                  std::int64_t wanted, const autoscaler_config& config, api::time_point now) {
  forget_before(memory.recommendations, now - config.downscale_stabilization);
  auto stable = wanted;
  for (auto& r : memory.recommendations)
    stable = std::max(stable, r.replicas);
  memory.recommendations.push_back({now, wanted});
  limited_replicas out{.replicas = stable,
                       .able_reason = "ReadyForNewScale",
                       .able_message = ready,
                       .limit_reason = "DesiredWithinRange",
                       .limit_message = in_range};
  if (stable != wanted) out.able_reason = "ScaleDownStabilized", out.able_message = down_stabilized;
  constexpr std::int64_t factor = 2, always_allowed = 4;
  const auto fastest = std::max(factor * current, always_allowed), most = spec.max_replicas();
  const auto fewest = spec.min_replicas().value_or(1), allowed = std::min(most, fastest);
  if (stable < fewest) {
    out.replicas = fewest;
    out.limit_reason = "TooFewReplicas", out.limit_message = too_few;
  } else if (stable > allowed) {
    out.replicas = allowed;
    out.limit_reason = most > fastest ? "ScaleUpLimit" : "TooManyReplicas";
    out.limit_message = most > fastest ? too_fast : too_many;
  }
  out.limited = out.replicas != stable;
  return out;
}

} // namespace

void autoscaler_memory::scaled(autoscaler_spec spec, std::int64_t before, std::int64_t after, api::time_point now) {
  const auto behavior = spec.behavior();
  if (!behavior || before == after) return;
  auto kept = std::max(longest(rules_of(behavior, true, {})), longest(rules_of(behavior, false, {})));
  forget_before(added, now - kept);
  forget_before(removed, now - kept);
  if (after > before)
    added.push_back({now, after - before});
  else
    removed.push_back({now, before - after});
}

limited_replicas limit_replicas(autoscaler_spec spec, autoscaler_memory& memory, std::int64_t current,
                                std::int64_t wanted, const autoscaler_config& config, api::time_point now) {
  const auto behavior = spec.behavior();
  if (!behavior) return by_default_rules(spec, memory, current, wanted, config, now);
  auto up = rules_of(behavior, true, {});
  auto down = rules_of(behavior, false, config.downscale_stabilization);
  // Between the lowest recommendation of the one window and the highest of the other nothing changes.
  auto lowest = wanted, highest = wanted;
  for (auto& r : memory.recommendations) {
    if (r.at > now - up.window) lowest = std::min(lowest, r.replicas);
    if (r.at > now - down.window) highest = std::max(highest, r.replicas);
  }
  forget_before(memory.recommendations, now - std::max(up.window, down.window));
  memory.recommendations.push_back({now, wanted});
  const auto stable = std::min(std::max(current, lowest), highest);
  limited_replicas out{.replicas = stable,
                       .able_reason = "ReadyForNewScale",
                       .able_message = ready,
                       .limit_reason = "DesiredWithinRange",
                       .limit_message = in_range};
  if (stable != wanted) {
    out.able_reason = wanted >= current ? "ScaleUpStabilized" : "ScaleDownStabilized";
    out.able_message = wanted >= current ? up_stabilized : down_stabilized;
  }
  if (stable > current) {
    auto most = spec.max_replicas(), fastest = rate_limit(up, memory, current, true, now);
    if (stable > std::min(most, fastest)) {
      out.replicas = std::min(most, fastest);
      out.limit_reason = most > fastest ? "ScaleUpLimit" : "TooManyReplicas";
      out.limit_message = most > fastest ? too_fast : too_many;
    }
  } else if (stable < current) {
    auto fewest = spec.min_replicas().value_or(1), fastest = rate_limit(down, memory, current, false, now);
    if (stable < std::max(fewest, fastest)) {
      out.replicas = std::max(fewest, fastest);
      out.limit_reason = fewest < fastest ? "ScaleDownLimit" : "TooFewReplicas";
      out.limit_message = fewest < fastest ? too_fast_down : too_few;
    }
  }
  out.limited = out.replicas != stable;
  return out;
}

namespace {

using autoscaler_view = autoscalingv2::horizontal_pod_autoscaler;
using status_editor = autoscalingv2::horizontal_pod_autoscaler_status_editor;

constexpr std::string_view able = "AbleToScale", scaling_active = "ScalingActive", limited = "ScalingLimited";
constexpr std::string_view scaled_to_zero = "ScaledToZero";

/// Unlike other controllers, this one also writes a condition if only its message has changed.
void set_autoscaler_condition(json::object& status, std::string_view type, bool is, std::string_view reason,
                              std::string_view message, api::time_point now) {
  const status_editor editor(status);
  json::array all = editor.view().conditions().document();
  auto found = std::ranges::find(all, type, [](metav1::condition each) { return each.type(); });
  if (found == all.end()) found = all.insert(all.end(), json::object());
  const metav1::condition_editor condition(found->as_object());
  const std::string_view text = is ? "True" : "False";
  condition.set_type(type);
  if (condition.view().status() != text) condition.set_last_transition_time(now);
  condition.set_status(text).set_reason(reason).set_message(message);
  if (const auto generation = editor.view().observed_generation()) condition.set_observed_generation(*generation);
  editor.set_conditions(all);
}

void clear_scaled_to_zero(json::object& status, api::time_point now) {
  set_autoscaler_condition(status, scaled_to_zero, false, "NotScaledToZero",
                           "the HPA controller did not scale the workload to zero", now);
}

event note(const api::object_ptr& about, bool warning, std::string_view reason, std::string message) {
  return {about, warning, std::string(reason), std::move(message)};
}

/// The status as it was, in memory of its own.
autoscaler_plan begin_plan(const api::object_ptr& autoscaler) {
  autoscaler_plan out;
  out.status = json::object(autoscaler->status(), json::storage_ptr());
  // An autoscaler from an earlier release has no generation until its spec changes.
  if (autoscaler->generation() > 0) status_editor(out.status).set_observed_generation(autoscaler->generation());
  return out;
}

void set_replicas(json::object& status, std::int64_t current, std::int64_t desired) {
  status_editor(status).set_current_replicas(current).set_desired_replicas(desired);
}

judged_metric judge_resource(autoscalingv2::metric_spec metric, const scaled_pods& target, const tolerances& tolerated,
                             const autoscaler_config& config, api::time_point now) {
  const bool of_container = metric.type() == "ContainerResource";
  // A ResourceMetricSource has the same fields, except for the container.
  const auto source = of_container ? metric.container_resource()
                                   : autoscalingv2::container_resource_metric_source(metric.resource().document());
  const auto average = source.target().average_value();
  const resource_target t{std::string(source.name()), std::string(source.container()),
                          average ? 0 : source.target().average_utilization().value_or(0),
                          average ? average->milli() : 0};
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
  json::object current;
  const autoscalingv2::metric_value_status_editor value(current);
  value.set_average_value(api::quantity::from_milli(proposal->average_milli));
  if (t.utilization > 0) {
    value.set_average_utilization(proposal->utilization);
    out.name =
        fmt::format("{} {}resource utilization (percentage of request)", t.resource, of_container ? "container " : "");
  } else {
    out.name = t.resource + " resource";
  }
  const autoscalingv2::metric_status_editor status(out.status);
  if (of_container)
    status.set_type("ContainerResource")
        .container_resource()
        .set_name(t.resource)
        .set_current(current)
        .set_container(t.container);
  else
    status.set_type("Resource").resource().set_name(t.resource).set_current(current);
  return out;
}

tolerances tolerances_of(autoscalingv2::horizontal_pod_autoscaler_behavior behavior, const autoscaler_config& config) {
  const auto read = [&](autoscalingv2::hpa_scaling_rules rules) {
    const auto tolerance = rules.tolerance();
    return tolerance ? static_cast<double>(tolerance->milli()) / 1000 : config.tolerance;
  };
  return {.down = read(behavior.scale_down()), .up = read(behavior.scale_up())};
}

/// What all metrics together want.
struct judgement {
  std::optional<std::int64_t> replicas; ///< none: nothing may be done
  std::string metric;                   ///< that wants the most
};

judgement judge_metrics(autoscaler_plan& out, const api::object_ptr& autoscaler, autoscalingv1::scale scale,
                        const scaled_pods& target, const std::vector<std::string>& rivals,
                        const autoscaler_config& config, api::time_point now) {
  auto refuse = [&](std::string_view event_reason, std::string_view reason, std::string_view condition_text,
                    const std::string& text) {
    out.events.push_back(note(autoscaler, true, event_reason, text));
    set_autoscaler_condition(out.status, scaling_active, false, reason, condition_text, now);
    out.events.push_back(note(autoscaler, true, "FailedComputeMetricsReplicas", text));
    return judgement{};
  };
  auto selector = scale.status().selector();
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
  const auto spec = autoscaler_view(*autoscaler).spec();
  auto tolerated = tolerances_of(spec.behavior(), config);
  for (const auto metric : spec.metrics()) {
    const auto answer =
        count < target.answers.size() ? target.answers[count] : troupe::failure("the metric was not requested");
    ++count;
    auto judged = needs_adapter(metric)
                      ? judge_answer(metric, answer, autoscaler->ns(), target, scale.status().replicas(), tolerated)
                      : judge_resource(metric, target, tolerated, config, now);
    statuses.push_back(judged.status);
    if (!judged.failure.empty()) {
      out.events.push_back(note(autoscaler, true, judged.failed_reason, judged.why));
      if (++failures == 1) first_failure = std::move(judged);
    } else if (!best.replicas || judged.replicas > *best.replicas) {
      best = {judged.replicas, judged.name};
    }
  }
  status_editor(out.status).set_current_metrics(statuses);
  // With a metric missing, nobody knows whether fewer would do.
  if (first_failure && (!best.replicas || *best.replicas < target.replicas)) {
    set_autoscaler_condition(out.status, scaling_active, false, first_failure->failed_reason,
                             "the HPA was unable to compute the replica count: " + first_failure->why, now);
    out.events.push_back(note(autoscaler, true, "FailedComputeMetricsReplicas",
                              fmt::format("invalid metrics ({} invalid out of {}), first error is: {}", failures, count,
                                          first_failure->failure)));
    return {};
  }
  if (!best.replicas) return {};
  set_autoscaler_condition(out.status, scaling_active, true, "ValidMetricFound",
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
  const auto spec = autoscaler_view(*autoscaler).spec();
  const auto now = when.now;
  set_autoscaler_condition(out.status, able, true, "SucceededGetScale",
                           "the HPA controller was able to get the target's current scale", now);
  const auto current = out.current = target.replicas;
  const auto fewest = spec.min_replicas().value_or(1), most = spec.max_replicas();
  if (memory.recommendations.empty()) memory.recommendations.push_back({when.steady, current});
  status_editor(out.status).clear_current_metrics();
  // A user who scales the target to zero pauses the autoscaler. The condition distinguishes that from an idle target.
  const bool was_idle = api::is_condition_true(autoscaler_view(*autoscaler).status().conditions(), scaled_to_zero);
  if (current > 0 && was_idle) clear_scaled_to_zero(out.status, now);
  if (current == 0 && !was_idle) {
    set_autoscaler_condition(out.status, scaling_active, false, "ScalingDisabled",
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
    set_replicas(out.status, current, autoscaler_view(*autoscaler).status().desired_replicas());
    return out;
  }
  const auto wanted = *judged.replicas;
  out.reason = wanted > current ? judged.metric + " above target" : wanted < current ? "All metrics below target" : "";
  auto allowed = limit_replicas(spec, memory, current, wanted, config, when.steady);
  set_autoscaler_condition(out.status, able, true, allowed.able_reason, allowed.able_message, now);
  set_autoscaler_condition(out.status, limited, allowed.limited, allowed.limit_reason, allowed.limit_message, now);
  if (allowed.replicas == 0)
    set_autoscaler_condition(out.status, scaled_to_zero, true, scaled_to_zero,
                             "the HPA controller scaled the workload to zero", now);
  if (allowed.replicas != current) out.replicas = allowed.replicas;
  set_replicas(out.status, current, allowed.replicas);
  return out;
}

void scale_changed(autoscaler_plan& plan, const api::object_ptr& autoscaler, autoscaler_memory& memory,
                   const look_time& when) {
  const auto replicas = plan.replicas.value();
  set_autoscaler_condition(plan.status, able, true, "SucceededRescale",
                           fmt::format("the HPA controller was able to update the target scale to {}", replicas),
                           when.now);
  plan.events.push_back(
      note(autoscaler, false, "SuccessfulRescale", fmt::format("New size: {}; reason: {}", replicas, plan.reason)));
  if (replicas > 0) clear_scaled_to_zero(plan.status, when.now);
  memory.scaled(autoscaler->spec(), plan.current, replicas, when.steady);
  status_editor(plan.status).set_last_scale_time(when.now);
}

void scale_not_changed(autoscaler_plan& plan, const api::object_ptr& autoscaler, const std::string& error,
                       api::time_point now) {
  plan.events.push_back(
      note(autoscaler, true, "FailedRescale",
           fmt::format("New size: {}; reason: {}; error: {}", plan.replicas.value(), plan.reason, error)));
  set_autoscaler_condition(plan.status, able, false, "FailedUpdateScale",
                           "the HPA controller was unable to update the target scale: " + error, now);
  status_editor(plan.status).set_desired_replicas(autoscaler_view(*autoscaler).status().desired_replicas());
}

} // namespace troupe::policies::controllers

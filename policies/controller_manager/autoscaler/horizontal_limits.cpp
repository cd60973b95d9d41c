#include "policies/controller_manager/autoscaler/horizontal_limits.hpp"
#include "policies/api/views/autoscaling_v2.hpp"
#include <algorithm>
#include <cmath>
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

} // namespace troupe::policies::controllers

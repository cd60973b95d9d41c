#include "policies/api/views/autoscaling_v2.hpp"
#include "policies/apiserver/fields/autoscaling_v2.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <vector>

namespace troupe::policies::kinds {

namespace {

json::object scaling_policy(std::string_view type, int value) {
  return {{"type", type}, {"value", value}, {"periodSeconds", 15}};
}

void set_scaling_rules(json::object& behavior, std::string_view direction) {
  auto* rules = need_object(behavior, direction);
  if (!rules) return;
  bool up = direction == "scaleUp";
  // Scaling down waits as long as the controller is configured to, unless the rules say otherwise.
  if (up) fill_absent(*rules, "stabilizationWindowSeconds", 0);
  fill_absent(*rules, "selectPolicy", "Max");
  if (!absent(*rules, "policies")) return;
  json::array policies;
  if (up) policies.push_back(scaling_policy("Pods", 4));
  policies.push_back(scaling_policy("Percent", 100));
  (*rules)["policies"] = std::move(policies);
}

void set_autoscaler(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  fill_absent(*spec, "minReplicas", 1);
  if (!has_items(*spec, {"metrics"}))
    (*spec)["metrics"] = json::array{json::object{
        {"type", "Resource"},
        {"resource", json::object{{"name", "cpu"},
                                  {"target", json::object{{"type", "Utilization"}, {"averageUtilization", 80}}}}}}};
  if (auto* behavior = object_in(*spec, "behavior")) {
    set_scaling_rules(*behavior, "scaleUp");
    set_scaling_rules(*behavior, "scaleDown");
  }
}

constexpr std::int64_t window_max = 3600, period_max = 1800;

void check_positive_amount(report& out, const string_field& field) {
  if (!field.is_set()) return;
  const auto amount = api::quantity::parse(*field);
  if (!amount || amount->negative() || amount->zero()) out.invalid(field, "must be positive");
}

void check_target(report& out, const autoscalingv2::metric_target_field& target) {
  const auto type = target.type();
  check_required(out, type, "must specify a metric target type");
  if (type != "Utilization" && type != "Value" && type != "AverageValue")
    out.invalid(type, "must be either Utilization, Value, or AverageValue");
  check_positive_amount(out, target.value());
  check_positive_amount(out, target.average_value());
  if (const auto share = target.average_utilization(); share.value_or(1) < 1)
    out.invalid(share, "must be greater than 0");
}

void check_reference(report& out, const autoscalingv2::cross_version_object_reference_field& reference) {
  check_required_name(out, reference.kind(), is_path_segment);
  check_required_name(out, reference.name(), is_path_segment);
}

/// Only ReplicationControllers can be scaled in the core group. Older objects may name it all the same.
void check_version(report& out, const autoscalingv2::cross_version_object_reference_field& target) {
  const auto version = *target.api_version();
  const auto old = autoscalingv2::horizontal_pod_autoscaler(out.before()).spec().scale_target_ref();
  if (old && old.api_version() == version && old.kind() == *target.kind()) return;
  auto slash = version.find('/');
  bool group = slash != std::string_view::npos && slash > 0;
  if (slash != std::string_view::npos && version.find('/', slash + 1) != std::string_view::npos)
    out.invalid(target.api_version(), messages{fmt::format("unexpected GroupVersion string: {}", version)});
  else if (!group && target.kind() != "ReplicationController")
    out.invalid(target.api_version(), "apiVersion must specify API group");
}

/// Exactly one of a share and a raw value.
void check_resource_target(report& out, const autoscalingv2::metric_target_field& target) {
  bool share = target.average_utilization().is_set(), raw = target.average_value().is_set();
  if (!share && !raw)
    out.required(target.average_utilization(), "must set either a target raw value or a target utilization");
  if (share && raw)
    out.forbidden(target.average_value(), "may not set both a target raw value and a target utilization");
}

/// All metric sources have a `target`, so they are read as an ObjectMetricSource.
void check_source(report& out, std::string_view type, const autoscalingv2::object_metric_source_field& source) {
  const auto target = source.target();
  bool value = target.value().is_set(), average = target.average_value().is_set();
  if (type == "resource" || type == "containerResource") {
    const auto resource = field_cast<autoscalingv2::container_resource_metric_source_field>(source);
    check_required(out, resource.name(), "must specify a resource name");
    if (type == "containerResource") check_required(out, resource.container(), "must specify a container");
    check_target(out, target);
    return check_resource_target(out, target);
  }
  if (type == "object") check_reference(out, source.described_object());
  check_required_name(out, source.metric().name(), is_path_segment, "must specify a metric name");
  check_target(out, target);
  if (type == "object" && !value && !average)
    out.required(target.average_value(), "must set either a target value or averageValue");
  if (type == "pods" && !average) out.required(target.average_value(), "must specify a positive target averageValue");
  if (type != "external") return;
  if (!value && !average)
    out.required(target.average_value(), "must set either a target value for metric or a per-pod target");
  if (value && average)
    out.forbidden(target.value(), "may not set both a target value for metric and a per-pod target");
}

/// The type of each metric source, and its field.
constexpr std::pair<std::string_view, std::string_view> metric_sources[]{{"Object", "object"},
                                                                         {"External", "external"},
                                                                         {"Pods", "pods"},
                                                                         {"Resource", "resource"},
                                                                         {"ContainerResource", "containerResource"}};

std::string_view source_field(std::string_view type) {
  for (auto& [name, member] : metric_sources)
    if (name == type) return member;
  return {};
}

void check_metric(report& out, const autoscalingv2::metric_spec_field& metric) {
  const auto type = metric.type();
  check_required(out, type, "must specify a metric source type");
  const auto wanted = source_field(*type);
  if (wanted.empty()) out.not_supported(type, *type, {"ContainerResource", "External", "Object", "Pods", "Resource"});
  // Only the first source is looked at; that there are more is told below.
  std::vector<std::string_view> present;
  for (auto& [name, member] : metric_sources)
    if (auto* source = api::object_at(metric.document(), {member})) {
      if (present.empty()) check_source(out, member, {metric / member, *source});
      present.push_back(member);
    }
  if (!wanted.empty() && std::find(present.begin(), present.end(), wanted) == present.end())
    out.required(metric / wanted, "must populate information for the given metric source");
  for (auto member : present)
    if (present.size() > 1 && member != wanted)
      out.forbidden(metric / member, "must populate the given metric source only");
}

void check_rules(report& out, const autoscalingv2::hpa_scaling_rules_field& rules) {
  const auto window = rules.stabilization_window_seconds();
  if (*window < 0) out.invalid(window, "must be greater than or equal to zero");
  if (*window > window_max) out.invalid(window, fmt::format("must be less than or equal to {}", window_max));
  check_optional_one_of(out, rules.select_policy(), {"Disabled", "Max", "Min"});
  if (const auto tolerance = rules.tolerance(); tolerance.is_set())
    if (auto amount = read_quantity(out, tolerance, *tolerance.raw()); amount && amount->negative())
      out.invalid(tolerance, amount->text(), not_negative);
  const auto policies = rules.policies();
  if (policies.empty()) return out.required(policies, "must specify at least one Policy");
  for (const auto& policy : policies) {
    check_supported(out, policy.type(), {"Percent", "Pods"});
    const auto value = policy.value(), period = policy.period_seconds();
    if (*value <= 0) out.invalid(value, "must be greater than zero");
    if (*period <= 0) out.invalid(period, "must be greater than zero");
    if (*period > period_max) out.invalid(period, fmt::format("must be less than or equal to {}", period_max));
  }
}

void check_autoscaler(report& out, const json::object& body) {
  const auto spec = autoscalingv2::horizontal_pod_autoscaler_field(body).spec();
  auto least = spec.min_replicas().value_or(1);
  const auto most = spec.max_replicas();
  check_not_negative(out, spec.min_replicas());
  if (*most == 0) out.required(most, "must be set and greater than 0");
  if (*most < 0) out.invalid(most, "must be greater than or equal to 1");
  if (*most < least) out.invalid(most, "must be greater than or equal to `minReplicas`");
  const auto target = spec.scale_target_ref();
  check_reference(out, target);
  check_version(out, target);
  for (const auto& metric : spec.metrics())
    check_metric(out, metric);
  const auto needs_no_pods = [](auto metric) { return metric.type() == "Object" || metric.type() == "External"; };
  if (least == 0 &&
      std::ranges::none_of(autoscalingv2::horizontal_pod_autoscaler_spec(spec.document()).metrics(), needs_no_pods))
    out.forbidden(spec.metrics(),
                  "must specify at least one Object or External metric to support scaling to zero replicas");
  for (const auto& rules : {spec.behavior().scale_up(), spec.behavior().scale_down()})
    if (rules) check_rules(out, rules);
}

void check_autoscaler_status(report& out, const json::object& body, const json::object&) {
  const auto status = autoscalingv2::horizontal_pod_autoscaler_field(body).status();
  check_not_negative(out, status.current_replicas());
  check_not_negative(out, status.desired_replicas());
}

/// "current/target" of one metric of an autoscaler of version 2.
std::string target(const json::value& metric, const json::value* current) {
  auto type = string_at(metric, {"type"});
  bool resource = type == "Resource" || type == "ContainerResource";
  const auto member = source_field(type);
  if (member.empty()) return "<unknown type>";
  auto now = [&](std::string_view what) {
    return scalar_text(current ? find(*current, {member, "current", what}) : nullptr, "<unknown>");
  };
  auto wanted = [&](std::string_view what) { return scalar_text(find(metric, {member, "target", what}), ""); };
  auto average = wanted("averageValue");
  if (!resource) {
    if (type == "Pods") return fmt::format("{}/{}", now("averageValue"), average);
    return average.empty() ? fmt::format("{}/{}", now("value"), wanted("value"))
                           : fmt::format("{}/{} (avg)", now("averageValue"), average);
  }
  auto name = string_at(metric, {member, "name"});
  if (!average.empty()) return fmt::format("{}: {}/{}", name, now("averageValue"), average);
  auto used = now("averageUtilization"), bound = wanted("averageUtilization");
  return fmt::format("{}: {}{}/{}{}", name, used, used == "<unknown>" ? "" : "%", bound.empty() ? "<auto>" : bound,
                     bound.empty() ? "" : "%");
}

json::value targets(const row& r) {
  auto *metrics = array_at(r.body, {"spec", "metrics"}), *currents = array_at(r.body, {"status", "currentMetrics"});
  if (!metrics || metrics->empty()) return "<none>";
  std::vector<std::string> out;
  for (std::size_t i = 0; i < metrics->size(); ++i)
    out.push_back(target((*metrics)[i], currents && i < currents->size() ? &(*currents)[i] : nullptr));
  return json::value(clipped(out, 2, ", "));
}

constexpr column autoscaler_columns[] = {
    name_column,
    {"Reference", "string", "", 0, "Workload that is scaled.", cell([](autoscalingv2::horizontal_pod_autoscaler hpa) {
       return fmt::format("{}/{}", hpa.spec().scale_target_ref().kind(), hpa.spec().scale_target_ref().name());
     })},
    {"Targets", "string", "", 0, "Current and target metric values.", targets},
    {"MinPods", "string", "", 0, "Minimum number of replicas.",
     [](const row& r) { return json::value(scalar_text(find(r.body, {"spec", "minReplicas"}), "<unset>")); }},
    {"MaxPods", "string", "", 0, "Maximum number of replicas.",
     cell([](autoscalingv2::horizontal_pod_autoscaler hpa) { return hpa.spec().max_replicas(); })},
    {"Replicas", "string", "", 0, "Current number of replicas.",
     cell([](autoscalingv2::horizontal_pod_autoscaler hpa) { return hpa.status().current_replicas(); })},
    age_column,
};

} // namespace

kind horizontal_pod_autoscaler_kind() {
  return {.defaults = set_autoscaler,
          .valid = {.always = check_autoscaler, .status = check_autoscaler_status},
          .columns = table_columns<autoscaler_columns>};
}

} // namespace troupe::policies::kinds

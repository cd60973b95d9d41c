#include "policies/api/views/autoscaling_v2.hpp"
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

void check_positive_amount(report& out, const field_path& at, const json::object& target, std::string_view name) {
  if (absent(target, name)) return;
  auto text = api::string_at(target, {name});
  auto amount = api::quantity::parse(text);
  if (!amount || amount->negative() || amount->zero()) out.invalid(at / name, text, "must be positive");
}

void check_target(report& out, const field_path& at, const json::object& target) {
  auto type = api::string_at(target, {"type"});
  if (type.empty()) out.required(at / "type", "must specify a metric target type");
  if (type != "Utilization" && type != "Value" && type != "AverageValue")
    out.invalid(at / "type", type, "must be either Utilization, Value, or AverageValue");
  check_positive_amount(out, at, target, "value");
  check_positive_amount(out, at, target, "averageValue");
  if (auto share = api::int_at(target, {"averageUtilization"}, 1); share < 1)
    out.invalid(at / "averageUtilization", share, "must be greater than 0");
}

void check_named(report& out, const field_path& at, const json::object& in, std::string_view name,
                 std::string_view why) {
  check_required_name(out, at / name, api::string_at(in, {name}), is_path_segment, why);
}

/// Only ReplicationControllers can be scaled in the core group. Older objects may name it all the same.
void check_version(report& out, const field_path& at, const json::object& target) {
  auto version = api::string_at(target, {"apiVersion"});
  auto* old = out.before() ? api::object_at(*out.before(), {"spec", "scaleTargetRef"}) : nullptr;
  if (old && api::string_at(*old, {"apiVersion"}) == version &&
      api::string_at(*old, {"kind"}) == api::string_at(target, {"kind"}))
    return;
  auto slash = version.find('/');
  bool group = slash != std::string_view::npos && slash > 0;
  if (slash != std::string_view::npos && version.find('/', slash + 1) != std::string_view::npos)
    out.invalid(at / "apiVersion", version, messages{fmt::format("unexpected GroupVersion string: {}", version)});
  else if (!group && api::string_at(target, {"kind"}) != "ReplicationController")
    out.invalid(at / "apiVersion", version, "apiVersion must specify API group");
}

/// Exactly one of a share and a raw value.
void check_resource_target(report& out, const field_path& at, const json::object& target) {
  bool share = !absent(target, "averageUtilization"), raw = !absent(target, "averageValue");
  if (!share && !raw)
    out.required(at / "averageUtilization", "must set either a target raw value or a target utilization");
  if (share && raw) out.forbidden(at / "averageValue", "may not set both a target raw value and a target utilization");
}

void check_source(report& out, const field_path& at, std::string_view type, const json::object& source) {
  auto& target = object_or_empty(source, {"target"});
  auto target_at = at / "target";
  bool value = !absent(target, "value"), average = !absent(target, "averageValue");
  if (type == "resource" || type == "containerResource") {
    check_required(out, at, source, "name", "must specify a resource name");
    if (type == "containerResource") check_required(out, at, source, "container", "must specify a container");
    check_target(out, target_at, target);
    return check_resource_target(out, target_at, target);
  }
  if (type == "object") {
    auto& object = object_or_empty(source, {"describedObject"});
    auto object_at = at / "describedObject";
    check_named(out, object_at, object, "kind", "");
    check_named(out, object_at, object, "name", "");
  }
  check_named(out, at / "metric", object_or_empty(source, {"metric"}), "name", "must specify a metric name");
  check_target(out, target_at, target);
  if (type == "object" && !value && !average)
    out.required(target_at / "averageValue", "must set either a target value or averageValue");
  if (type == "pods" && !average)
    out.required(target_at / "averageValue", "must specify a positive target averageValue");
  if (type != "external") return;
  if (!value && !average)
    out.required(target_at / "averageValue", "must set either a target value for metric or a per-pod target");
  if (value && average)
    out.forbidden(target_at / "value", "may not set both a target value for metric and a per-pod target");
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

void check_metric(report& out, const field_path& at, const json::object& metric) {
  auto type = api::string_at(metric, {"type"});
  if (type.empty()) out.required(at / "type", "must specify a metric source type");
  const auto wanted = source_field(type);
  if (wanted.empty())
    out.not_supported(at / "type", type, {"ContainerResource", "External", "Object", "Pods", "Resource"});
  // Only the first source is looked at; that there are more is told below.
  std::vector<std::string_view> present;
  for (auto& [name, member] : metric_sources)
    if (auto* source = api::object_at(metric, {member})) {
      if (present.empty()) check_source(out, at / member, member, *source);
      present.push_back(member);
    }
  if (!wanted.empty() && std::find(present.begin(), present.end(), wanted) == present.end())
    out.required(at / wanted, "must populate information for the given metric source");
  for (auto member : present)
    if (present.size() > 1 && member != wanted)
      out.forbidden(at / member, "must populate the given metric source only");
}

void check_rules(report& out, const field_path& at, const json::object& rules) {
  auto window = api::int_at(rules, {"stabilizationWindowSeconds"});
  if (window < 0) out.invalid(at / "stabilizationWindowSeconds", window, "must be greater than or equal to zero");
  if (window > window_max)
    out.invalid(at / "stabilizationWindowSeconds", window, fmt::format("must be less than or equal to {}", window_max));
  check_optional_one_of(out, at, rules, "selectPolicy", {"Disabled", "Max", "Min"});
  if (auto* tolerance = rules.if_contains("tolerance"); tolerance && !tolerance->is_null())
    if (auto amount = read_quantity(out, at / "tolerance", *tolerance); amount && amount->negative())
      out.invalid(at / "tolerance", amount->text(), not_negative);
  auto list = at / "policies";
  auto* policies = api::array_at(rules, {"policies"});
  if (!policies || policies->empty()) return out.required(list, "must specify at least one Policy");
  for (const auto& [entry, policy] : objects_in(list, policies)) {
    check_supported(out, entry / "type", api::string_at(policy, {"type"}), {"Percent", "Pods"});
    auto value = api::int_at(policy, {"value"}), period = api::int_at(policy, {"periodSeconds"});
    if (value <= 0) out.invalid(entry / "value", value, "must be greater than zero");
    if (period <= 0) out.invalid(entry / "periodSeconds", period, "must be greater than zero");
    if (period > period_max)
      out.invalid(entry / "periodSeconds", period, fmt::format("must be less than or equal to {}", period_max));
  }
}

void check_autoscaler(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  auto least = api::int_at(spec, {"minReplicas"}, 1), most = api::int_at(spec, {"maxReplicas"});
  check_not_negative(out, spec_at, spec, "minReplicas");
  if (most == 0) out.required(spec_at / "maxReplicas", "must be set and greater than 0");
  if (most < 0) out.invalid(spec_at / "maxReplicas", most, "must be greater than or equal to 1");
  if (most < least) out.invalid(spec_at / "maxReplicas", most, "must be greater than or equal to `minReplicas`");
  auto& target = object_or_empty(spec, {"scaleTargetRef"});
  auto target_at = spec_at / "scaleTargetRef";
  check_named(out, target_at, target, "kind", "");
  check_named(out, target_at, target, "name", "");
  check_version(out, target_at, target);
  auto behavior = spec_at / "behavior";
  for (const auto& [at, metric] : objects_in(spec_at, spec, "metrics"))
    check_metric(out, at, metric);
  const auto needs_no_pods = [](auto metric) { return metric.type() == "Object" || metric.type() == "External"; };
  if (least == 0 && std::ranges::none_of(autoscalingv2::horizontal_pod_autoscaler_spec(spec).metrics(), needs_no_pods))
    out.forbidden(spec_at / "metrics",
                  "must specify at least one Object or External metric to support scaling to zero replicas");
  for (auto direction : {"scaleUp", "scaleDown"})
    if (auto* rules = api::object_at(spec, {"behavior", direction})) check_rules(out, behavior / direction, *rules);
}

void check_autoscaler_status(report& out, const json::object& body, const json::object&) {
  constexpr field_path at("status");
  if (auto* status = api::object_at(body, {"status"}))
    for (auto name : {"currentReplicas", "desiredReplicas"})
      check_not_negative(out, at, *status, name);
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
    {"Reference", "string", "", 0, "Workload that is scaled.",
     [](const row& r) {
       return json::value(fmt::format("{}/{}", string_at(r.body, {"spec", "scaleTargetRef", "kind"}),
                                      string_at(r.body, {"spec", "scaleTargetRef", "name"})));
     }},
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

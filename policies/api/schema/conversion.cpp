#include "policies/api/schema/conversion.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/registry.hpp"
#include <span>
#include <string>

namespace troupe::policies::schema {

namespace {

// Both versions have the same fields. Bundles are stored as v1beta1, which older releases can read.
json::object trust_bundle_to_v1beta1(json::object served) {
  served["apiVersion"] = "certificates.k8s.io/v1beta1";
  return served;
}

json::object trust_bundle_from_v1beta1(json::object stored) {
  stored["apiVersion"] = "certificates.k8s.io/v1";
  return stored;
}

} // namespace

const conversion* find_conversion(const api::group_version_kind& served) noexcept {
  static constexpr conversion event{event_to_core, event_from_core};
  static constexpr conversion autoscaler{autoscaler_to_v2, autoscaler_from_v2};
  static constexpr conversion trust_bundle{trust_bundle_to_v1beta1, trust_bundle_from_v1beta1};
  if (served.group == "certificates.k8s.io" && served.version == "v1" && served.kind == "ClusterTrustBundle")
    return &trust_bundle;
  if (served.group == "events.k8s.io" && served.kind == "Event") return &event;
  if (served.group == "autoscaling" && served.version == "v1" && served.kind == "HorizontalPodAutoscaler")
    return &autoscaler;
  return nullptr;
}

namespace {

constexpr std::string_view metrics_annotation = "autoscaling.alpha.kubernetes.io/metrics";
constexpr std::string_view current_annotation = "autoscaling.alpha.kubernetes.io/current-metrics";
constexpr std::string_view behavior_annotation = "autoscaling.alpha.kubernetes.io/behavior";
constexpr std::string_view conditions_annotation = "autoscaling.alpha.kubernetes.io/conditions";

enum class side : bool { spec, status };

/// The path of a value in a v2 metric, and its name in the older form that the annotations use.
struct place {
  std::string_view outer; ///< Empty means "target" in a spec and "current" in a status.
  std::string_view inner; ///< Empty if `outer` is the value itself.
  std::string_view old_in_spec, old_in_status = old_in_spec;

  [[nodiscard]] std::string_view parent(side which) const {
    return !outer.empty() ? outer : which == side::spec ? "target" : "current";
  }
  [[nodiscard]] std::string_view old(side which) const { return which == side::spec ? old_in_spec : old_in_status; }
};

constexpr place name_place{"metric", "name", "metricName"};
constexpr place selector_place{"metric", "selector", "selector"};
constexpr place value_place{"", "value", "targetValue", "currentValue"};
constexpr place average_place{"", "averageValue", "targetAverageValue", "currentAverageValue"};
constexpr place percent_place{"", "averageUtilization", "targetAverageUtilization", "currentAverageUtilization"};

constexpr place resource_places[] = {
    {"name", "", "name"}, percent_place, average_place, {"container", "", "container"}};
constexpr place pods_places[] = {name_place, selector_place, average_place};
constexpr place object_places[] = {
    {"describedObject", "", "target"}, name_place, selector_place, value_place, {"", "averageValue", "averageValue"}};
constexpr place external_places[] = {name_place, {"metric", "selector", "metricSelector"}, value_place, average_place};

struct metric_form {
  std::string_view member;
  std::span<const place> places;
};

constexpr metric_form metric_forms[] = {{"resource", resource_places},
                                        {"containerResource", resource_places},
                                        {"pods", pods_places},
                                        {"object", object_places},
                                        {"external", external_places}};

json::value metric_to_old(const json::value& metric, side which) {
  json::object out;
  out["type"] = api::string_at(metric, {"type"});
  for (auto& form : metric_forms)
    if (auto* body = api::object_at(metric, {form.member})) {
      auto& to = out[form.member].emplace_object();
      for (auto& p : form.places)
        if (auto* value = p.inner.empty() ? body->if_contains(p.outer) : api::find(*body, {p.parent(which), p.inner}))
          to[p.old(which)] = *value;
    }
  return out;
}

json::value metric_from_old(const json::value& metric, side which) {
  json::object out;
  out["type"] = api::string_at(metric, {"type"});
  for (auto& form : metric_forms)
    if (auto* body = api::object_at(metric, {form.member})) {
      auto& to = out[form.member].emplace_object();
      for (auto& p : form.places)
        if (auto* value = body->if_contains(p.old(which))) {
          if (p.inner.empty())
            to[p.outer] = *value;
          else
            api::set_at(to, {p.parent(which), p.inner}, *value);
        }
      if (which == side::status) continue;
      auto& target = api::ensure_object(to, {"target"});
      target["type"] = target.contains("averageUtilization") ? "Utilization"
                       : target.contains("averageValue")     ? "AverageValue"
                                                             : "Value";
    }
  return out;
}

json::array convert_all(const json::array& from, side which, json::value (*one)(const json::value&, side)) {
  json::array out;
  for (auto& metric : from)
    out.push_back(one(metric, which));
  return out;
}

bool is_cpu_utilization(const json::value& metric, api::path number) {
  return api::string_at(metric, {"resource", "name"}) == "cpu" && api::find(metric, number);
}

/// Takes an annotation out of the object; null if it is missing or not the JSON of a list or object.
json::value take_annotation(json::object& body, std::string_view name) {
  auto* annotations = api::object_at(body, {"metadata", "annotations"});
  auto* text = annotations ? annotations->if_contains(name) : nullptr;
  if (!text) return nullptr;
  auto value = text->is_string() ? api::parse_or_null(text->get_string()) : json::value();
  api::erase_at(body, {"metadata", "annotations", name});
  return value;
}

void put_annotation(json::object& body, std::string_view name, const json::value& value) {
  api::ensure_object(body, {"metadata", "annotations"})[name] = json::serialize(value);
}

json::object finish(json::object body, std::string_view version) {
  body["apiVersion"] = "autoscaling/" + std::string(version);
  auto* type = registry::builtin().type({"autoscaling", std::string(version), "HorizontalPodAutoscaler"});
  return type ? to_wire(body, *type) : body;
}

} // namespace

json::object autoscaler_to_v2(json::object served) {
  auto metrics = take_annotation(served, metrics_annotation), current = take_annotation(served, current_annotation);
  auto behavior = take_annotation(served, behavior_annotation),
       conditions = take_annotation(served, conditions_annotation);
  auto& spec = api::ensure_object(served, {"spec"});
  json::array all;
  if (metrics.is_array()) all = convert_all(metrics.get_array(), side::spec, metric_from_old);
  if (auto* percent = spec.if_contains("targetCPUUtilizationPercentage"); percent && percent->is_number())
    all.insert(all.begin(), json::value{{"type", "Resource"},
                                        {"resource",
                                         {{"name", "cpu"},
                                          {"target", {{"type", "Utilization"}, {"averageUtilization", *percent}}}}}});
  spec.erase("targetCPUUtilizationPercentage");
  if (!all.empty()) spec["metrics"] = std::move(all);
  if (behavior.is_object()) spec["behavior"] = std::move(behavior);
  auto& status = api::ensure_object(served, {"status"});
  json::array observed;
  if (current.is_array()) observed = convert_all(current.get_array(), side::status, metric_from_old);
  if (auto* percent = status.if_contains("currentCPUUtilizationPercentage"); percent && percent->is_number())
    observed.insert(observed.begin(),
                    json::value{{"type", "Resource"},
                                {"resource", {{"name", "cpu"}, {"current", {{"averageUtilization", *percent}}}}}});
  status.erase("currentCPUUtilizationPercentage");
  if (!observed.empty()) status["currentMetrics"] = std::move(observed);
  if (conditions.is_array()) status["conditions"] = std::move(conditions);
  return finish(std::move(served), "v2");
}

json::object autoscaler_from_v2(json::object stored) {
  // The first CPU utilization has a field of its own; the other metrics go to the annotation, in their order.
  auto split = [&](api::path list, api::path number, std::string_view to, std::string_view annotation, side which) {
    auto* metrics = api::array_at(stored, list);
    if (!metrics) return;
    json::array others;
    json::value percent;
    for (auto& metric : *metrics) {
      if (percent.is_null() && is_cpu_utilization(metric, number))
        percent = *api::find(metric, number);
      else
        others.push_back(metric_to_old(metric, which));
    }
    auto& parent = api::ensure_object(stored, {*list.begin()});
    parent.erase(*(list.begin() + 1));
    if (!percent.is_null()) parent[to] = std::move(percent);
    if (!others.empty()) put_annotation(stored, annotation, others);
  };
  split({"spec", "metrics"}, {"resource", "target", "averageUtilization"}, "targetCPUUtilizationPercentage",
        metrics_annotation, side::spec);
  split({"status", "currentMetrics"}, {"resource", "current", "averageUtilization"}, "currentCPUUtilizationPercentage",
        current_annotation, side::status);
  if (auto* behavior = api::object_at(stored, {"spec", "behavior"})) {
    put_annotation(stored, behavior_annotation, json::value(*behavior));
    api::erase_at(stored, {"spec", "behavior"});
  }
  if (auto* conditions = api::array_at(stored, {"status", "conditions"}); conditions && !conditions->empty()) {
    put_annotation(stored, conditions_annotation, json::value(*conditions));
    api::erase_at(stored, {"status", "conditions"});
  }
  return finish(std::move(stored), "v1");
}

namespace {

struct renamed {
  std::string_view core, events;
};

/// The members that differ; all others have the same name and form in both versions.
constexpr renamed names[] = {
    {"involvedObject", "regarding"},
    {"message", "note"},
    {"reportingComponent", "reportingController"},
    {"source", "deprecatedSource"},
    {"firstTimestamp", "deprecatedFirstTimestamp"},
    {"lastTimestamp", "deprecatedLastTimestamp"},
    {"count", "deprecatedCount"},
};

json::object rename(json::object from, std::string_view api_version, std::string_view group,
                    std::string_view renamed::*before, std::string_view renamed::*after) {
  for (auto& name : names)
    if (auto* value = from.if_contains(name.*before)) {
      auto moved = std::move(*value);
      from.erase(name.*before);
      from[name.*after] = std::move(moved);
    }
  from["apiVersion"] = api_version;
  auto* type = registry::builtin().type({std::string(group), "v1", "Event"});
  return type ? to_wire(from, *type) : from;
}

} // namespace

json::object event_to_core(json::object served) {
  return rename(std::move(served), "v1", "", &renamed::events, &renamed::core);
}

json::object event_from_core(json::object stored) {
  return rename(std::move(stored), "events.k8s.io/v1", "events.k8s.io", &renamed::core, &renamed::events);
}

} // namespace troupe::policies::schema

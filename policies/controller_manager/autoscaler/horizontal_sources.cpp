#include "policies/controller_manager/autoscaler/horizontal_sources.hpp"
#include "policies/api/editors/autoscaling_v2.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/selector.hpp"
#include <algorithm>
#include <cmath>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace json = boost::json;

namespace {

/// The Pods and External sources have a subset of the fields of the Object source.
using metric_source = autoscalingv2::object_metric_source;

metric_source source_of(autoscalingv2::metric_spec metric) {
  if (metric.type() == "Object") return metric.object();
  const api::view source = metric.type() == "Pods" ? api::view(metric.pods()) : api::view(metric.external());
  return source ? &source.document() : nullptr;
}

std::string metric_selector(metric_source source) {
  const auto selector = source.metric().selector();
  const auto parsed = api::label_selector::from(selector);
  return selector && parsed ? parsed->text() : std::string();
}

/// The custom and external metrics APIs have no views.
std::optional<std::int64_t> milli_value_of(const json::value& item) {
  auto* value = api::find(item, {"value"});
  if (!value) return std::nullopt;
  auto parsed = api::quantity::parse(value->is_string() ? std::string(value->get_string()) : json::serialize(*value));
  return parsed ? std::optional(parsed->milli()) : std::nullopt;
}

std::int64_t ceiling(double number) {
  constexpr double most = 2147483647;
  return static_cast<std::int64_t>(std::clamp(std::ceil(number), 0.0, most));
}

/// What a figure for all pods together asks for. Its `average_milli` is the figure as the target speaks of it.
error_or<replica_proposal> propose_for_sum(double sum, autoscalingv2::metric_target target, const scaled_pods& of,
                                           std::int64_t present, const tolerances& tolerated) {
  if (auto each = target.average_value(); each && target.type() != "Value") {
    const double needed = sum / static_cast<double>(std::max<std::int64_t>(each->milli(), 1));
    const bool near = present > 0 && tolerated.covers(needed / static_cast<double>(present));
    return replica_proposal{
        near ? present : ceiling(needed), 0,
        static_cast<std::int64_t>(std::ceil(sum / static_cast<double>(std::max<std::int64_t>(present, 1))))};
  }
  auto whole = target.value();
  if (!whole) return troupe::failure("neither a value target nor an average value target was set");
  const double ratio = sum / static_cast<double>(std::max<std::int64_t>(whole->milli(), 1));
  replica_proposal out{of.replicas, 0, static_cast<std::int64_t>(sum)};
  if (of.replicas == 0) out.replicas = ceiling(ratio);
  if (of.replicas == 0 || tolerated.covers(ratio)) return out;
  if (of.pods.empty())
    return troupe::failure(
        "unable to calculate ready pods: no pods returned by selector while calculating replica count");
  const auto ready = std::ranges::count_if(
      of.pods, [](auto& pod) { return corev1::pod(*pod).status().phase() == "Running" && api::is_pod_ready(*pod); });
  out.replicas = ceiling(ratio * static_cast<double>(ready));
  return out;
}

/// The figures of an answer by what they describe, or why there are none.
error_or<std::vector<std::pair<std::string, std::int64_t>>> figures_in(const error_or<api::object_ptr>& answer,
                                                                       std::string_view api_name) {
  if (!answer)
    return tl::unexpected(fmt::format("unable to fetch metrics from {} metrics API: {}", api_name, answer.error()));
  std::vector<std::pair<std::string, std::int64_t>> out;
  for (auto& item : api::list_at((*answer)->body(), {"items"}))
    if (auto value = milli_value_of(item)) out.emplace_back(api::string_at(item, {"describedObject", "name"}), *value);
  if (out.empty()) return tl::unexpected(fmt::format("no metrics returned from {} metrics API", api_name));
  return out;
}

/// How Kubernetes speaks of a metric.
struct metric_words {
  std::string_view reason;
  std::string name, unable, failure;
};

metric_words words_for(std::string_view type, metric_source source, std::string_view ns) {
  const auto name = source.metric().name(), kind = source.described_object().kind();
  if (type == "Pods")
    return {"FailedGetPodsMetric", fmt::format("pods metric {}", name), fmt::format("unable to get metric {}: ", name),
            "failed to get pods metric value: "};
  if (type == "Object")
    return {"FailedGetObjectMetric", fmt::format("{} metric {}", kind, name),
            fmt::format("unable to get metric {}: {} on {} {}/", name, kind, ns, source.described_object().name()),
            "failed to get object metric value: "};
  const auto selector = source.metric().selector() ? metric_selector(source) : "nil";
  return {"FailedGetExternalMetric", fmt::format("external metric {}({})", name, selector),
          fmt::format("unable to get external metric {}/{}/{}: ", ns, name, selector),
          fmt::format("failed to get {} external metric value: ", name)};
}

} // namespace

bool needs_adapter(autoscalingv2::metric_spec metric) noexcept {
  const auto type = metric.type();
  return type == "Pods" || type == "Object" || type == "External";
}

error_or<metric_question> question_for(autoscalingv2::metric_spec metric, std::string_view ns,
                                       std::string_view selector, const schema::registry& types) {
  const auto source = source_of(metric);
  if (!source) return troupe::failure("the metric has no source");
  const std::string name(source.metric().name());
  if (metric.type() == "External") {
    if (!types.remote("external.metrics.k8s.io", "v1beta1"))
      return tl::unexpected(
          fmt::format("the server could not find the requested resource (get {}.external.metrics.k8s.io)", name));
    return metric_question{"external.metrics.k8s.io",
                           "v1beta1",
                           std::string(ns),
                           name,
                           {},
                           {},
                           {{"labelSelector", metric_selector(source)}}};
  }
  metric_question out{"custom.metrics.k8s.io",
                      "v1beta2",
                      std::string(ns),
                      "pods",
                      "*",
                      name,
                      {{"metricLabelSelector", metric_selector(source)}}};
  if (!types.remote(out.group, out.version)) out.version = "v1beta1";
  if (!types.remote(out.group, out.version))
    return troupe::failure("no custom metrics API (custom.metrics.k8s.io) registered");
  if (metric.type() == "Pods") {
    out.query["labelSelector"] = selector;
    return out;
  }
  const auto described = source.described_object();
  const auto kind = api::group_version_kind::parse(described.api_version(), described.kind());
  // An autoscaler sees the figures of its own namespace, whichever it names.
  if (kind.group.empty() && kind.kind == "Namespace")
    return metric_question{out.group, out.version, out.ns, "metrics", name, {}, out.query};
  auto all = types.all();
  auto type = std::ranges::find_if(all, [&](auto& d) { return d.gvk.group == kind.group && d.gvk.kind == kind.kind; });
  if (type == all.end())
    return tl::unexpected(fmt::format(R"(no matches for kind "{}" in group "{}")", kind.kind, kind.group));
  out.resource = type->resource.text();
  out.name = described.name();
  return out;
}

judged_metric failed_metric(std::string_view reason, std::string why, const std::string& failure) {
  judged_metric out;
  out.failed_reason = reason;
  out.failure = failure + why;
  out.why = std::move(why);
  return out;
}

judged_metric judge_answer(autoscalingv2::metric_spec metric, const error_or<api::object_ptr>& answer,
                           std::string_view ns, const scaled_pods& target, std::int64_t present,
                           const tolerances& tolerated) {
  const auto type = metric.type();
  const auto source = source_of(metric);
  const auto words = words_for(type, source, ns);
  auto figures = figures_in(answer, type == "External" ? "external" : "custom");
  if (!figures) return failed_metric(words.reason, words.unable + figures.error().message(), words.failure);
  double sum = 0;
  for (auto& [name, value] : *figures)
    sum += static_cast<double>(value);
  const auto average = source.target().average_value();
  auto proposal = type == "Pods" ? propose_replicas(*figures, average ? average->milli() : 0, target, tolerated)
                                 : propose_for_sum(sum, source.target(), target, present, tolerated);
  if (!proposal) return failed_metric(words.reason, proposal.error().message(), words.failure);
  json::object shown(source.document(), json::storage_ptr());
  autoscalingv2::object_metric_source_editor(shown).clear_target();
  const auto current = autoscalingv2::object_metric_status_editor(shown).current();
  const auto value = api::quantity::from_milli(proposal->average_milli);
  type == "Pods" || source.target().type() != "Value" ? current.set_average_value(value) : current.set_value(value);
  judged_metric out{proposal->replicas, words.name};
  const autoscalingv2::metric_status_editor status(out.status);
  status.set_type(type);
  type == "Pods" ? status.set_pods(shown) : type == "Object" ? status.set_object(shown) : status.set_external(shown);
  return out;
}

} // namespace troupe::policies::controllers

#include "policies/controller_manager/autoscaler/horizontal_sources.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/selector.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <cmath>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

/// "pods", "object" or "external": the member of a metric that has its source.
std::string source_member(const json::value& metric) {
  std::string out(api::string_at(metric, {"type"}));
  if (!out.empty()) out[0] = static_cast<char>(out[0] + 32);
  return out;
}

std::string metric_selector(const json::value& source) {
  auto* document = api::object_at(source, {"metric", "selector"});
  auto parsed = api::label_selector::from_document(document);
  return document && parsed ? parsed->text() : std::string();
}

std::optional<std::int64_t> thousandths_at(const json::value& in, api::path where) {
  auto* value = api::find(in, where);
  auto parsed =
      value ? api::quantity::parse(value->is_string() ? std::string(value->get_string()) : json::serialize(*value))
            : std::nullopt;
  return parsed ? std::optional(parsed->milli()) : std::nullopt;
}

std::int64_t ceiling(double number) {
  constexpr double most = 2147483647;
  return static_cast<std::int64_t>(std::clamp(std::ceil(number), 0.0, most));
}

/// What a figure for all pods together asks for. Its `average_milli` is the figure as the target speaks of it.
tl::expected<replica_proposal, std::string> propose_for_sum(double sum, const json::value& source,
                                                            const scaled_pods& of, std::int64_t present,
                                                            const tolerances& tolerated) {
  if (auto each = thousandths_at(source, {"target", "averageValue"});
      each && api::string_at(source, {"target", "type"}) != "Value") {
    const double needed = sum / static_cast<double>(std::max<std::int64_t>(*each, 1));
    const bool near = present > 0 && tolerated.covers(needed / static_cast<double>(present));
    return replica_proposal{
        near ? present : ceiling(needed), 0,
        static_cast<std::int64_t>(std::ceil(sum / static_cast<double>(std::max<std::int64_t>(present, 1))))};
  }
  auto whole = thousandths_at(source, {"target", "value"});
  if (!whole) return tl::unexpected<std::string>("neither a value target nor an average value target was set");
  const double ratio = sum / static_cast<double>(std::max<std::int64_t>(*whole, 1));
  replica_proposal out{of.replicas, 0, static_cast<std::int64_t>(sum)};
  if (of.replicas == 0) out.replicas = ceiling(ratio);
  if (of.replicas == 0 || tolerated.covers(ratio)) return out;
  if (of.pods.empty())
    return tl::unexpected<std::string>(
        "unable to calculate ready pods: no pods returned by selector while calculating replica count");
  const auto ready = std::ranges::count_if(of.pods, [](auto& pod) {
    auto* is = condition(pod->status(), "Ready");
    return api::string_at(pod->status(), {"phase"}) == "Running" && is && api::string_at(*is, {"status"}) == "True";
  });
  out.replicas = ceiling(ratio * static_cast<double>(ready));
  return out;
}

/// The figures of an answer by what they describe, or why there are none.
tl::expected<std::vector<std::pair<std::string, std::int64_t>>, std::string> figures_in(const adapter_answer& answer,
                                                                                        std::string_view api_name) {
  if (!answer)
    return tl::unexpected(fmt::format("unable to fetch metrics from {} metrics API: {}", api_name, answer.error()));
  std::vector<std::pair<std::string, std::int64_t>> out;
  if (auto* items = api::array_at((*answer)->body(), {"items"}))
    for (auto& item : *items)
      if (auto value = thousandths_at(item, {"value"}))
        out.emplace_back(api::string_at(item, {"describedObject", "name"}), *value);
  if (out.empty()) return tl::unexpected(fmt::format("no metrics returned from {} metrics API", api_name));
  return out;
}

/// How Kubernetes speaks of a metric.
struct metric_words {
  std::string_view reason;
  std::string name, unable, failure;
};

metric_words words_for(std::string_view member, const json::value& source, std::string_view ns) {
  const auto name = api::string_at(source, {"metric", "name"}),
             kind = api::string_at(source, {"describedObject", "kind"});
  if (member == "pods")
    return {"FailedGetPodsMetric", fmt::format("pods metric {}", name), fmt::format("unable to get metric {}: ", name),
            "failed to get pods metric value: "};
  if (member == "object")
    return {"FailedGetObjectMetric", fmt::format("{} metric {}", kind, name),
            fmt::format("unable to get metric {}: {} on {} {}/", name, kind, ns,
                        api::string_at(source, {"describedObject", "name"})),
            "failed to get object metric value: "};
  const auto selector = api::object_at(source, {"metric", "selector"}) ? metric_selector(source) : "nil";
  return {"FailedGetExternalMetric", fmt::format("external metric {}({})", name, selector),
          fmt::format("unable to get external metric {}/{}/{}: ", ns, name, selector),
          fmt::format("failed to get {} external metric value: ", name)};
}

} // namespace

bool needs_adapter(const json::value& metric) noexcept {
  const auto type = api::string_at(metric, {"type"});
  return type == "Pods" || type == "Object" || type == "External";
}

tl::expected<metric_question, std::string> question_for(const json::value& metric, std::string_view ns,
                                                        std::string_view selector, const schema::registry& types) {
  const auto member = source_member(metric);
  auto* found = api::find(metric, {member});
  if (!found) return tl::unexpected<std::string>("the metric has no source");
  const std::string name(api::string_at(*found, {"metric", "name"}));
  if (member == "external") {
    if (!types.remote("external.metrics.k8s.io", "v1beta1"))
      return tl::unexpected(
          fmt::format("the server could not find the requested resource (get {}.external.metrics.k8s.io)", name));
    return metric_question{"external.metrics.k8s.io",
                           "v1beta1",
                           std::string(ns),
                           name,
                           {},
                           {},
                           {{"labelSelector", metric_selector(*found)}}};
  }
  metric_question out{"custom.metrics.k8s.io",
                      "v1beta2",
                      std::string(ns),
                      "pods",
                      "*",
                      name,
                      {{"metricLabelSelector", metric_selector(*found)}}};
  if (!types.remote(out.group, out.version)) out.version = "v1beta1";
  if (!types.remote(out.group, out.version))
    return tl::unexpected<std::string>("no custom metrics API (custom.metrics.k8s.io) registered");
  if (member == "pods") {
    out.query["labelSelector"] = selector;
    return out;
  }
  const auto kind = api::group_version_kind::parse(api::string_at(*found, {"describedObject", "apiVersion"}),
                                                   api::string_at(*found, {"describedObject", "kind"}));
  // An autoscaler sees the figures of its own namespace, whichever it names.
  if (kind.group.empty() && kind.kind == "Namespace")
    return metric_question{out.group, out.version, out.ns, "metrics", name, {}, out.query};
  auto all = types.all();
  auto type = std::ranges::find_if(all, [&](auto& d) { return d.gvk.group == kind.group && d.gvk.kind == kind.kind; });
  if (type == all.end())
    return tl::unexpected(fmt::format(R"(no matches for kind "{}" in group "{}")", kind.kind, kind.group));
  out.resource = type->resource.text();
  out.name = api::string_at(*found, {"describedObject", "name"});
  return out;
}

judged_metric failed_metric(std::string_view reason, std::string why, const std::string& failure) {
  judged_metric out;
  out.failed_reason = reason;
  out.failure = failure + why;
  out.why = std::move(why);
  return out;
}

judged_metric judge_answer(const json::value& metric, const adapter_answer& answer, std::string_view ns,
                           const scaled_pods& target, std::int64_t present, const tolerances& tolerated) {
  const auto member = source_member(metric);
  auto* found = api::find(metric, {member});
  const json::value source(found ? *found : json::value(json::object()), json::storage_ptr());
  const auto words = words_for(member, source, ns);
  auto figures = figures_in(answer, member == "external" ? "external" : "custom");
  if (!figures) return failed_metric(words.reason, words.unable + figures.error(), words.failure);
  double sum = 0;
  for (auto& [name, value] : *figures)
    sum += static_cast<double>(value);
  auto proposal = member == "pods"
                      ? propose_replicas(*figures, thousandths_at(source, {"target", "averageValue"}).value_or(0),
                                         target, tolerated)
                      : propose_for_sum(sum, source, target, present, tolerated);
  if (!proposal) return failed_metric(words.reason, proposal.error(), words.failure);
  auto shown = source.as_object();
  const bool averaged = member == "pods" || api::string_at(source, {"target", "type"}) != "Value";
  shown.erase("target");
  shown["current"] =
      json::object{{averaged ? "averageValue" : "value", api::quantity::from_milli(proposal->average_milli).text()}};
  return {proposal->replicas, words.name, {{"type", api::string_at(metric, {"type"})}, {member, std::move(shown)}}};
}

} // namespace troupe::policies::controllers

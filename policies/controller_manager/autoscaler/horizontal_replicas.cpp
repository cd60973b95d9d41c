#include "policies/controller_manager/autoscaler/horizontal_replicas.hpp"
#include "policies/api/editors/autoscaling_v2.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/resource_amounts.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/metrics_v1beta1.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/text/duration.hpp"
#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <vector>

namespace troupe::policies::controllers {

namespace {

/// What one pod uses, as its PodMetrics say.
struct measured_pod {
  std::int64_t milli = 0;
  api::time_point at{};
  api::duration window{};
};
using measured_pods = std::map<std::string, measured_pod, std::less<>>;

error_or<measured_pods> measure(const resource_target& target, const scaled_pods& of) {
  auto failed = [&](std::string_view why) {
    return failure(fmt::format("unable to get metrics for resource {}: {}", target.resource, why));
  };
  if (!of.metrics) return failed(of.metrics.error().message());
  if (of.metrics->empty()) return failed("no metrics returned from resource metrics API");
  measured_pods out;
  for (auto& m : *of.metrics) {
    const metricsv1beta1::pod_metrics metrics = *m;
    const auto window = troupe::text::parse_duration(metrics.window()).value_or(std::chrono::nanoseconds());
    measured_pod pod{.at = metrics.timestamp().value_or(api::time_point{}),
                     .window = std::chrono::floor<api::duration>(window)};
    // A pod is left out if the usage of one of its containers is unknown.
    bool found = false, whole = true;
    for (const auto container : metrics.containers()) {
      if (!target.container.empty() && container.name() != target.container) continue;
      pod.milli += container.usage()[target.resource].milli();
      whole = whole && container.usage().contains(target.resource);
      found = true;
    }
    if (!found && !target.container.empty())
      return failed(fmt::format("failed to get container metrics: container {} not present in metrics for pod {}/{}",
                                target.container, m->ns(), m->name()));
    if (found && whole) out.emplace(m->name(), pod);
  }
  return out;
}

/// A pod whose figures say nothing of the load yet: it starts, or it has never been ready.
bool too_young(corev1::pod pod, const measured_pod& figures, const autoscaler_config& config, api::time_point now) {
  const auto ready = api::find_condition(pod.status().conditions(), "Ready");
  const auto started = pod.status().start_time();
  if (!ready || !started) return true;
  const bool is_unready = ready.status() == "False";
  const auto since = ready.last_transition_time().value_or(api::time_point{});
  if (*started + config.cpu_initialization_period > now) return is_unready || figures.at < since + figures.window;
  return is_unready && *started + config.initial_readiness_delay > since;
}

struct pod_groups {
  std::int64_t ready = 0;
  std::vector<std::string> unready, missing;
};

/// Takes the figures of those that do not count out of `figures`.
pod_groups group(const resource_target& target, const scaled_pods& of, measured_pods& figures,
                 const autoscaler_config& config, api::time_point now) {
  pod_groups out;
  for (auto& pod : of.pods) {
    auto phase = corev1::pod(*pod).status().phase();
    auto found = figures.find(pod->name());
    if (pod->deleting() || phase == "Failed") {
      if (found != figures.end()) figures.erase(found);
    } else if (phase == "Pending") {
      out.unready.emplace_back(pod->name());
      if (found != figures.end()) figures.erase(found);
    } else if (found == figures.end()) {
      out.missing.emplace_back(pod->name());
    } else if (target.resource == "cpu" && too_young(*pod, found->second, config, now)) {
      out.unready.emplace_back(pod->name());
      figures.erase(found);
    } else {
      ++out.ready;
    }
  }
  return out;
}

/// What a pod with requests of its own asks for; those of its containers count where it says nothing.
error_or<std::int64_t> request_of_whole(const api::object& pod, std::string_view resource) {
  constexpr std::int64_t thousand = 1000;
  auto all = scheduling::pod_requests(pod.spec(), scheduling::missing_requests::count_as_zero);
  auto milli =
      resource == "cpu" ? all.milli_cpu : (resource == "memory" ? all.memory : all.scalar(resource)) * thousand;
  if (milli > 0) return milli;
  return failure(fmt::format("missing pod-level request for {} in Pod {}", resource, pod.name()));
}

/// What a pod requests of the resource, in thousandths.
error_or<std::int64_t> request_of(const api::object& pod, const resource_target& target) {
  const auto spec = corev1::pod(pod).spec();
  if (target.container.empty() && spec.resources().requests()) return request_of_whole(pod, target.resource);
  std::int64_t sum = 0;
  bool found = false;
  std::vector<corev1::container> containers(spec.containers().begin(), spec.containers().end());
  std::ranges::copy_if(spec.init_containers(), std::back_inserter(containers), api::is_sidecar);
  for (const auto container : containers) {
    if (!target.container.empty() && container.name() != target.container) continue;
    const auto request = container.resources().requests().find(target.resource);
    if (!request)
      return failure(fmt::format("{} {} in container {} of Pod {}", causes::missing_request.text, target.resource,
                                 container.name(), pod.name()));
    sum += request->milli();
    found = true;
  }
  if (!found && !target.container.empty())
    return failure(fmt::format("container {} not found in Pod {}", target.container, pod.name()));
  return sum;
}

using pod_requests = std::map<std::string, std::int64_t, std::less<>>;

/// Usage against its target; above 1: too much.
struct usage_ratio {
  double ratio = 0;
  std::int64_t utilization = 0, average_milli = 0;
};

error_or<usage_ratio> ratio_of(const resource_target& target, const measured_pods& figures,
                               const pod_requests& requests) {
  std::int64_t used = 0, requested = 0, count = 0;
  for (auto& [name, pod] : figures) {
    if (target.utilization > 0) {
      auto request = requests.find(name);
      if (request == requests.end()) continue; // A pod that the cache does not know any more.
      requested += request->second;
    }
    used += pod.milli;
    ++count;
  }
  if (target.utilization > 0 && requested == 0) return failure("no metrics returned matched known pods");
  usage_ratio out;
  out.average_milli = count > 0 ? used / count : 0;
  if (target.utilization > 0) {
    out.utilization = used * 100 / requested;
    out.ratio = static_cast<double>(out.utilization) / static_cast<double>(target.utilization);
  } else {
    out.ratio =
        static_cast<double>(out.average_milli) / static_cast<double>(std::max<std::int64_t>(target.average_milli, 1));
  }
  return out;
}

std::int64_t rounded_up(double replicas) { return static_cast<std::int64_t>(std::ceil(replicas)); }

error_or<replica_proposal> propose_from(measured_pods figures, const resource_target& target, const scaled_pods& of,
                                        const tolerances& tolerated, const autoscaler_config& config,
                                        api::time_point now) {
  if (of.pods.empty()) return failure("no pods returned by selector while calculating replica count");
  auto groups = group(target, of, figures, config, now);
  if (figures.empty()) return failure("did not receive metrics for targeted pods (pods might be unready)");
  pod_requests requests;
  if (target.utilization > 0)
    for (auto& pod : of.pods) {
      auto request = request_of(*pod, target);
      if (!request) return failure(request.error());
      requests.emplace(pod->name(), *request);
    }
  auto now_used = ratio_of(target, figures, requests);
  if (!now_used) return failure(now_used.error());
  const double ratio = now_used->ratio;
  replica_proposal out{of.replicas, now_used->utilization, now_used->average_milli};
  const bool more_with_unready = !groups.unready.empty() && ratio > 1;
  if (!more_with_unready && groups.missing.empty()) {
    if (!tolerated.covers(ratio)) out.replicas = rounded_up(ratio * static_cast<double>(groups.ready));
    return out;
  }
  // Whatever is not known speaks against the change: all of their request where there is too little load, or the whole
  // target if that is more, and nothing where there is too much.
  constexpr std::int64_t whole = 100;
  for (auto& name : groups.missing) {
    if (ratio == 1) break;
    auto request = requests.find(name);
    auto assumed = ratio > 1                ? 0
                   : target.utilization > 0 ? request->second * std::max(whole, target.utilization) / whole
                                            : target.average_milli;
    figures[name] = {.milli = assumed};
  }
  if (more_with_unready)
    for (auto& name : groups.unready)
      figures[name] = {};
  auto assumed = ratio_of(target, figures, requests);
  if (!assumed) return failure(assumed.error());
  const double again = assumed->ratio;
  if (tolerated.covers(again) || (ratio < 1 && again > 1) || (ratio > 1 && again < 1)) return out;
  auto wanted = rounded_up(again * static_cast<double>(figures.size()));
  if ((again < 1 && wanted > of.replicas) || (again > 1 && wanted < of.replicas)) return out;
  out.replicas = wanted;
  return out;
}

} // namespace

error_or<replica_proposal> propose_replicas(const resource_target& target, const scaled_pods& of,
                                            const tolerances& tolerated, const autoscaler_config& config,
                                            api::time_point now) {
  auto figures = measure(target, of);
  if (!figures) return failure(figures.error());
  return propose_from(std::move(*figures), target, of, tolerated, config, now);
}

error_or<replica_proposal> propose_replicas(std::span<const std::pair<std::string, std::int64_t>> figures,
                                            std::int64_t average_milli, const scaled_pods& of,
                                            const tolerances& tolerated) {
  measured_pods by_pod;
  for (auto& [name, milli] : figures)
    by_pod[name].milli = milli;
  // Only figures of the processor depend on the time since a pod's start.
  return propose_from(std::move(by_pod), {.average_milli = average_milli}, of, tolerated, {}, {});
}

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

#include "policies/controller_manager/autoscaler/horizontal_replicas.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/resource_amounts.hpp"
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

} // namespace troupe::policies::controllers

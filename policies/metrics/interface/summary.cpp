#include "policies/metrics/interface/summary.hpp"
#include "policies/api/quantity.hpp"
#include <optional>

namespace troupe::policies::metrics {

namespace {

std::optional<api::json::object> summary_usage(const api::json::value& stats) {
  const auto cpu = api::int_at(stats, {"cpu", "usageNanoCores"}, -1);
  const auto memory = api::int_at(stats, {"memory", "workingSetBytes"}, -1);
  if (cpu < 0 || memory < 0) return std::nullopt;
  return api::json::object{{"cpu", api::quantity::parse(std::to_string(cpu) + "n").value_or(api::quantity()).text()},
                           {"memory", api::quantity::from_units(memory, api::quantity::format::binary_si).text()}};
}

api::json::object summary_object(std::string_view kind, api::json::object metadata, const api::json::value& stats) {
  const auto time = api::string_at(stats, {"cpu", "time"});
  metadata["creationTimestamp"] = time;
  // The summary does not state the window of its rates. The kubelet samples every ten seconds by default.
  return {{"kind", kind},
          {"apiVersion", "metrics.k8s.io/v1beta1"},
          {"metadata", std::move(metadata)},
          {"timestamp", time},
          {"window", "10s"}};
}

std::optional<api::json::object> summary_pod(const api::json::value& pod) {
  const auto* containers = api::array_at(pod, {"containers"});
  if (!containers || containers->empty()) return std::nullopt;
  api::json::array measured;
  for (const auto& container : *containers) {
    const auto usage = summary_usage(container);
    if (!usage) return std::nullopt;
    measured.push_back(api::json::object{{"name", api::string_at(container, {"name"})}, {"usage", *usage}});
  }
  auto out = summary_object(
      "PodMetrics",
      {{"name", api::string_at(pod, {"podRef", "name"})}, {"namespace", api::string_at(pod, {"podRef", "namespace"})}},
      containers->front());
  out["containers"] = std::move(measured);
  return out;
}

} // namespace

api::json::object usage_in_summary(std::string_view node, const api::json::value& summary) {
  api::json::object out;
  if (const auto* machine = api::find(summary, {"node"}))
    if (const auto usage = summary_usage(*machine)) {
      auto metrics = summary_object("NodeMetrics", {{"name", node}}, *machine);
      metrics["usage"] = *usage;
      out["node"] = std::move(metrics);
    }
  api::json::array pods;
  for (const auto& pod : api::list_at(summary, {"pods"}))
    if (auto metrics = summary_pod(pod)) pods.push_back(std::move(*metrics));
  out["pods"] = std::move(pods);
  return out;
}

} // namespace troupe::policies::metrics

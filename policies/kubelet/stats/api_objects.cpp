#include "policies/kubelet/stats/api_objects.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/time.hpp"
#include "policies/text/duration.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::metrics {

namespace {

namespace json = api::json;

json::object usage_document(const cpu_rates::rate& cpu, std::uint64_t memory) {
  auto cores = api::quantity::parse(fmt::format("{}n", cpu.nano_cores)).value_or(api::quantity());
  auto bytes = api::quantity::from_units(static_cast<std::int64_t>(memory), api::quantity::format::binary_si);
  return {{"cpu", cores.text()}, {"memory", bytes.text()}};
}

json::object document(std::string_view kind, json::object metadata, std::int64_t at, std::int64_t window) {
  auto time = api::format_time(api::time_point(api::duration(at)));
  metadata["creationTimestamp"] = time;
  return {{"kind", kind},
          {"apiVersion", api_version},
          {"metadata", std::move(metadata)},
          {"timestamp", time},
          {"window", go_duration(window)}};
}

} // namespace

std::string go_duration(std::int64_t us) {
  const std::chrono::microseconds window(us);
  return window < std::chrono::seconds(1) ? text::format_seconds(window) : text::format_duration(window);
}

json::object api_objects(const node_stats& n) {
  json::object out;
  if (n.cpu) {
    auto node = document("NodeMetrics", {{"name", n.name}}, n.machine.now.sampled_us, n.cpu->window_us);
    node["usage"] = usage_document(*n.cpu, n.machine.now.working_set_bytes);
    out["node"] = std::move(node);
  }
  json::array pods;
  for (auto& p : n.pods) {
    // A pod with a part of its containers would look smaller than it is.
    auto has_rate = [](auto& c) { return c.cpu.has_value(); };
    if (p.containers.empty() || !std::ranges::all_of(p.containers, has_rate)) continue;
    auto& first = p.containers.front();
    auto pod = document("PodMetrics", {{"name", p.name}, {"namespace", p.ns}}, first.now.sampled_us,
                        first.cpu.value().window_us);
    json::array containers;
    for (auto& c : p.containers)
      containers.push_back({{"name", c.name}, {"usage", usage_document(c.cpu.value(), c.now.working_set_bytes)}});
    pod["containers"] = std::move(containers);
    pods.push_back(std::move(pod));
  }
  out["pods"] = std::move(pods);
  return out;
}

} // namespace troupe::policies::metrics

#include "policies/api/views/metrics_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

json::value used_by_node(const row& r, std::string_view what) {
  return json::value(api::string_at(r.body, {"usage", what}));
}

/// The sum over the containers of a pod.
json::value used_by_pod(const row& r, std::string_view what) {
  std::optional<api::quantity> sum;
  for (const auto container : metricsv1::pod_metrics(r.body).containers())
    if (auto each = api::quantity::parse(api::string_map(container.usage().document())[what])) {
      if (sum)
        *sum += *each;
      else
        sum = each;
    }
  return json::value(sum ? sum->text() : "");
}

json::value window(const row& r) { return json::value(api::string_at(r.body, {"window"})); }

constexpr std::string_view cpu_text = "CPU usage.", memory_text = "Memory usage.",
                           window_text = "Time window of the measurement.";

constexpr column node_metrics_columns[] = {
    name_column,
    {"cpu", "string", "quantity", 0, cpu_text, [](const row& r) { return used_by_node(r, "cpu"); }},
    {"memory", "string", "quantity", 0, memory_text, [](const row& r) { return used_by_node(r, "memory"); }},
    {"Window", "string", "duration", 0, window_text, window},
};

constexpr column pod_metrics_columns[] = {
    name_column,
    {"cpu", "string", "quantity", 0, cpu_text, [](const row& r) { return used_by_pod(r, "cpu"); }},
    {"memory", "string", "quantity", 0, memory_text, [](const row& r) { return used_by_pod(r, "memory"); }},
    {"Window", "string", "duration", 0, window_text, window},
};

} // namespace

kind node_metrics_kind() { return {.columns = table_columns<node_metrics_columns>}; }

kind pod_metrics_kind() { return {.columns = table_columns<pod_metrics_columns>}; }

} // namespace troupe::policies::kinds

#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

json::value component_health(const row& r) {
  const auto conditions = corev1::component_status(r.body).conditions();
  if (conditions.empty()) return "Unknown";
  return conditions[0].status() == "True" ? "Healthy" : "Unhealthy";
}

constexpr column component_columns[] = {
    name_column,
    {"Status", "string", "", 0, "Whether the component is healthy.", component_health},
    {"Message", "string", "", 0, "Message from the health check.",
     cell([](corev1::component_status status) { return status.conditions()[0].message(); })},
    {"Error", "string", "", 0, "Error from the health check.",
     cell([](corev1::component_status status) { return status.conditions()[0].error(); })},
};

} // namespace

kind component_status_kind() { return {.columns = table_columns<component_columns>}; }

} // namespace troupe::policies::kinds

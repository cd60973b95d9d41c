#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

json::value component_health(const row& r) {
  auto* conditions = array_at(r.body, {"conditions"});
  if (!conditions || conditions->empty()) return "Unknown";
  return string_at(conditions->front(), {"status"}) == "True" ? "Healthy" : "Unhealthy";
}

json::value component_text(const row& r, std::string_view member) {
  auto* conditions = array_at(r.body, {"conditions"});
  return json::value(conditions && !conditions->empty() ? string_at(conditions->front(), {member}) : "");
}

constexpr column component_columns[] = {
    name_column,
    {"Status", "string", "", 0, "Whether the component is healthy.", component_health},
    {"Message", "string", "", 0, "Message from the health check.",
     [](const row& r) { return component_text(r, "message"); }},
    {"Error", "string", "", 0, "Error from the health check.", [](const row& r) { return component_text(r, "error"); }},
};

} // namespace

kind component_status_kind() { return {.columns = table_columns<component_columns>}; }

} // namespace troupe::policies::kinds

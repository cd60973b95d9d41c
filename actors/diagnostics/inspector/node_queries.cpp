#include "actors/diagnostics/inspector/node_queries.hpp"
#include "actors/diagnostics/inspector/flows.hpp"
#include "actors/diagnostics/inspector/node_logs.hpp"
#include "actors/diagnostics/inspector/recording_queries.hpp"
#include "actors/diagnostics/inspector/requests.hpp"

namespace troupe::actors::inspector {

namespace {

constexpr node_query node_query_table[] = {
    {"logs", report_logs},
    {"recording", nullptr, report_recording},
    {"recordings", nullptr, report_recordings},
    {"flows", report_flows},
    {"requests", report_requests},
    {"spans", report_spans},
};

} // namespace

const node_query* find_node_query(std::string_view path) {
  for (const auto& query : node_query_table)
    if (query.path == path) return &query;
  return nullptr;
}

json::object node_question(std::string_view path, json::object parameters) {
  parameters["what"] = path;
  return parameters;
}

} // namespace troupe::actors::inspector

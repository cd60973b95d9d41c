#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/diagnostics/inspector/aligned_trace.hpp"

/// Collects causal traces.
namespace troupe::actors::inspector {

/// Returns this node's spans of the trace with the ID "trace".
[[nodiscard]] json::object report_spans(inspector_state& state, const json::object& parameters);
/// Returns the traces that began on this node, and its slow requests.
[[nodiscard]] json::object report_requests(inspector_state& state, const json::object& parameters);

/// Queries the named node, or all nodes.
task<policies::inspection::aligned_trace> collect_trace(inspector_state& state, tracing::trace_id id,
                                                        std::string node = {});
task<> serve_waterfall(inspector_state& state, apiserver::http_exchange_ptr x, std::string node);

[[nodiscard]] json::object trace_question(std::string_view kind, tracing::trace_id id);
/// Serves `request_trace`.
task<json::object> gather_span_reports(inspector_state& state, const json::object& parameters);

/// Like `collect_trace`, for another actor in the inspector's process.
template <class Self>
task<error_or<policies::inspection::aligned_trace>> request_trace(Self* self, inspector_actor collector,
                                                                  tracing::trace_id id) {
  const caf::timespan timeout = std::chrono::seconds(10);
  std::string question = json::serialize(trace_question("spanReports", id));
  const auto response = co_await self->request(collector, timeout, call_atom::value, std::move(question)).or_error();
  if (!response) co_return troupe::failure(text_of(response.error()));
  const auto reports = api::parse_or_empty(*response);
  const auto& nodes = api::list_at(reports, {"nodes"});
  co_return policies::inspection::align_trace(id, nodes);
}

} // namespace troupe::actors::inspector

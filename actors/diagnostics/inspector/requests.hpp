#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/diagnostics/inspector/aligned_trace.hpp"
#include "policies/diagnostics/inspector/recent_requests.hpp"

/// Collects causal traces.
namespace troupe::actors::inspector {

/// Returns this node's spans of one trace.
[[nodiscard]] query_result<inspection::span_report> report_spans(inspector_state& state,
                                                                 const inspection::spans_query& query);
/// Returns the traces that began on this node, and its slow requests.
[[nodiscard]] inspection::requests_report report_requests(inspector_state& state);

/// Queries the named node, or all nodes if `node` is empty.
task<> serve_waterfall(inspector_state& state, apiserver::http_exchange_ptr x, std::string node);

/// Collects a trace from all nodes, for another actor in the inspector's process.
template <class Self>
task<error_or<inspection::aligned_trace>> request_trace(Self* self, inspector_actor collector, tracing::trace_id id) {
  const caf::timespan timeout = std::chrono::seconds(10);
  const inspection::inspector_query query{inspection::collect_spans_query{inspection::trace_id_text(id)}};
  std::string encoded = json::serialize(encode_query(query));
  const auto response = co_await self->request(collector, timeout, call_atom::value, std::move(encoded)).or_error();
  if (!response) co_return troupe::failure(text_of(response.error()));
  co_return align_trace(id, inspection::decode_nodes<inspection::collected_spans>(api::parse_or_empty(*response)));
}

} // namespace troupe::actors::inspector

#pragma once
#include "policies/api/json.hpp"
#include "policies/framework/tracing/span.hpp"
#include <optional>

/// Combines the spans of all nodes into one trace on one clock.
namespace troupe::policies::inspection {

inline constexpr std::size_t max_spans_per_node = 30'000, max_blocked_per_node = 4;

/// Its times are in order, and not before the start of its parent. With a local cause, `arrived_ns` is `caused_ns`.
struct aligned_span : tracing::span {
  std::string node;
  std::string actor_name;                  ///< As in `troupe inspect tree`, such as "informer/pods"
  std::optional<std::size_t> parent_index; ///< Unset for a request, and if the parent is missing
};

/// All times are on the monotonic clock of the node that collected the trace.
struct aligned_trace {
  tracing::trace_id id{};
  std::vector<aligned_span> spans{}; ///< Parents come before their children.
  std::int64_t now_ns = 0;
  std::vector<std::string> warnings{}; ///< Name the nodes whose spans are missing
  bool truncated = false;              ///< A node had no room for some spans.
  /// Describes the actors that are paused or behind with their messages.
  std::vector<std::string> blocked_actors{};
  std::vector<std::string> old_nodes{}; ///< Their release records no spans.
};

/// Encodes a span as a list, because a trace can have many thousands. New fields go at the end.
[[nodiscard]] api::json::array encode_span(const tracing::span& span, std::string_view actor_name);

/// Each report has "name", and either "error" or "spans", "dropped" and "nowNs". These are not trusted. The collector
/// adds "sentNs" and "receivedNs" for its query, and "collector" to its own report.
[[nodiscard]] aligned_trace align_trace(tracing::trace_id id, const api::json::array& reports);

[[nodiscard]] std::string trace_id_text(tracing::trace_id id);
/// Returns an empty ID if `input` is not valid in a traceparent header.
[[nodiscard]] tracing::trace_id read_trace_id(std::string_view input);

/// Makes untrusted text fit for one cell of a table.
[[nodiscard]] std::string trace_label(std::string_view input);

} // namespace troupe::policies::inspection

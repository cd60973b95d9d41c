#pragma once
#include "policies/diagnostics/inspector/node_result.hpp"
#include "policies/diagnostics/inspector/sample.hpp"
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
  /// The latest measurements of CPU throttling and of pressure on hosts. They are not among the spans.
  std::vector<std::string> observations{};
};

struct span_list {
  std::vector<aligned_span> items{}; ///< Their times are on the reporting node's clock.
  std::size_t rejected = 0;          ///< The decoder found them invalid, or beyond `max_spans_per_node`.
};

/// Encodes each span as a list, because a trace can have many thousands. New fields go at the end.
struct span_list_codec {
  [[nodiscard]] static api::json::array write(const span_list& spans);
  [[nodiscard]] static span_list read(const api::json::object& parent, std::string_view key);
};

/// A node's report for a `spans_query`.
struct span_report {
  std::int64_t now_ns = 0;
  std::uint64_t dropped = 0;
  span_list spans{};
  std::vector<std::string> blocked_actors{};

  static void fields(auto& self, auto field) {
    field("nowNs", self.now_ns);
    field("dropped", self.dropped);
    field.custom("spans", self.spans, span_list_codec());
    field("blockedActors", self.blocked_actors);
  }
};

/// The collector adds this to each node's report, because the round trip bounds the offset of the node's clock.
struct query_round_trip {
  std::int64_t sent_ns = 0, received_ns = 0;
  bool is_local = false; ///< The report is the collector's own.

  static void fields(auto& self, auto field) {
    field("sentNs", self.sent_ns);
    field("receivedNs", self.received_ns);
    field("collector", self.is_local);
  }
};

struct collected_spans : span_report {
  query_round_trip round_trip{};

  static void fields(auto& self, auto field) {
    span_report::fields(self, field);
    query_round_trip::fields(self.round_trip, field);
  }
};

/// Describes the actors that may keep a trace from finishing: the paused ones, and then those that are furthest behind.
[[nodiscard]] std::vector<std::string> describe_blocked_actors(std::vector<actor_sample> actors);

[[nodiscard]] aligned_trace align_trace(tracing::trace_id id, node_results<collected_spans> results);

[[nodiscard]] std::string trace_id_text(tracing::trace_id id);
/// Returns an empty ID if `input` is not valid in a traceparent header.
[[nodiscard]] tracing::trace_id read_trace_id(std::string_view input);

/// Makes untrusted text fit for one cell of a table.
[[nodiscard]] std::string trace_label(std::string_view input);

} // namespace troupe::policies::inspection

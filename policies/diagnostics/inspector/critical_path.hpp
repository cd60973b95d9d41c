#pragma once
#include "policies/diagnostics/inspector/aligned_trace.hpp"

namespace troupe::policies::inspection {

struct trace_interval {
  tracing::category category = tracing::category::unknown;
  std::int64_t duration_ns = 0;
};

/// A span from its cause until it causes the next step, or a gap between spans.
struct trace_step {
  const aligned_span* span = nullptr; ///< Points into the trace. Null for a gap, which has one interval.
  std::int64_t start_ns = 0, end_ns = 0;
  std::vector<trace_interval> intervals{}; ///< They fill the step, and none is empty.

  [[nodiscard]] std::int64_t duration_ns() const { return end_ns - start_ns; }
  /// Returns the time that Troupe's own actors, disks and links took.
  [[nodiscard]] std::int64_t internal_ns() const;
};

struct trace_progress {
  std::vector<std::string> pending{}; ///< Such as "pod default/web-1 is not ready"
  bool finished = false;              ///< More spans are unlikely.
  /// Show where unfinished work may be stuck.
  std::vector<std::string> warnings{};
  std::int64_t pod_count = 0; ///< The pods that the trace has created, started or deleted
};

/// Returns the part of a span before `end_ns`. Time after the span's own end is unknown.
[[nodiscard]] trace_step step_until(const aligned_span& span, std::int64_t end_ns);

/// Returns steps that cover the time from the first request to the last milestone without overlap. While work is
/// pending, they end at the last span of an unfinished pod, or else at the last span. A gap before a request belongs to
/// the client. A gap before a span whose parent is missing is unknown.
[[nodiscard]] std::vector<trace_step> critical_path(const aligned_trace& trace);

[[nodiscard]] trace_progress progress_of_trace(const aligned_trace& trace);

/// A trace is named after its first write, or after its last request. Call this with the spans in their order.
[[nodiscard]] bool is_better_title(const tracing::span& span, std::string_view title);

/// `detail` starts with the request's verb.
[[nodiscard]] bool is_write_request(std::string_view detail);

/// Removes the C++ types from the name of a message.
[[nodiscard]] std::string readable_step_name(std::string_view name);

} // namespace troupe::policies::inspection

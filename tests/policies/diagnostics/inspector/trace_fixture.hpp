#pragma once
#include "policies/diagnostics/inspector/aligned_trace.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {

inline constexpr std::int64_t trace_ms = 1'000'000;

/// Builds a trace in which each span causes the next one.
struct trace_builder {
  aligned_trace trace{.id = {1, 2}, .now_ns = 1'000 * trace_ms};

  /// The span waits for `wait_ms`, and runs for 1 ms.
  aligned_span& add(const std::string& node, const std::string& actor, std::int64_t wait_ms = 0,
                    tracing::category wait = tracing::category::queue) {
    aligned_span span;
    span.id = trace.spans.size() + 1;
    span.parent = trace.spans.size();
    if (!trace.spans.empty()) span.parent_index = trace.spans.size() - 1;
    span.node = node;
    span.actor_name = actor;
    span.name = "call";
    span.wait = wait;
    span.caused_ns = span.arrived_ns = trace.now_ns;
    span.queued_ns = span.start_ns = trace.now_ns + wait_ms * trace_ms;
    span.end_ns = trace.now_ns = span.start_ns + trace_ms;
    return trace.spans.emplace_back(std::move(span));
  }

  aligned_span& step(const std::string& actor, const std::string& name, const std::string& detail = "",
                     std::int64_t wait_ms = 0, tracing::category wait = tracing::category::queue) {
    auto& span = add("a", actor, wait_ms, wait);
    span.actor_kind = actor;
    span.name = name;
    span.detail = detail;
    return span;
  }

  void milestone(const std::string& name, const std::string& detail) {
    auto& span = add("a", "reporter");
    span.name = name;
    span.detail = detail;
    span.milestone = true;
  }

  /// Adds a span whose parent is not in the trace.
  void add_after_gap(std::int64_t gap_ms, std::uint64_t parent) {
    trace.now_ns += gap_ms * trace_ms;
    auto& span = add("a", "apiserver");
    span.parent = parent;
    span.parent_index.reset();
  }
};

} // namespace troupe::policies::inspection

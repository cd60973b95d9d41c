#pragma once
#include "policies/diagnostics/inspector/node_result.hpp"
#include "policies/framework/tracing/span.hpp"
#include <map>

/// The lists that `troupe inspect request` shows without a trace ID.
namespace troupe::policies::inspection {

struct trace_summary {
  std::string trace_id{}, title{};
  std::int64_t age_ms = 0, spans = 0;

  static void fields(auto& self, auto field) {
    field("traceId", self.trace_id);
    field("title", self.title);
    field("ageMs", self.age_ms);
    field("spans", self.spans);
  }
};

struct request_phase_report {
  std::string name{};
  std::int64_t duration_ns = 0;

  static void fields(auto& self, auto field) {
    field("name", self.name);
    field("durationNs", self.duration_ns);
  }
};

/// An element of `slow_request_log::to_json`.
struct slow_request_report {
  std::int64_t at_us = 0, age_ms = 0, duration_ns = 0;
  std::string verb{}, path{}, user{};
  std::int64_t code = 0;
  std::vector<request_phase_report> phases{};
  std::string trace_id{};
  std::string slowest{};                 ///< The name and the duration of the longest phase
  std::optional<std::string> resource{}; ///< Only in recordings, because the support bundle omits the path

  static void fields(auto& self, auto field) {
    field("atUs", self.at_us);
    field("ageMs", self.age_ms);
    field("durationNs", self.duration_ns);
    field("verb", self.verb);
    field("path", self.path);
    field("user", self.user);
    field("code", self.code);
    field("phases", self.phases);
    field.omit_empty("traceId", self.trace_id);
    field.omit_empty("slowest", self.slowest);
    field("resource", self.resource);
  }
};

/// A node's report for a `requests_query`.
struct requests_report {
  std::vector<trace_summary> traces{};
  std::uint64_t dropped_traces = 0;
  std::vector<slow_request_report> slow_requests{};

  static void fields(auto& self, auto field) {
    field("traces", self.traces);
    field("droppedTraces", self.dropped_traces);
    field("slowRequests", self.slow_requests);
  }
};

/// Summarizes the spans of one node by trace.
class trace_summarizer {
public:
  /// The first span of each trace determines its age.
  void add(const tracing::span& span);
  /// Returns the traces that began on this node. Only they have a span with a title.
  [[nodiscard]] std::vector<trace_summary> summaries(std::int64_t now_ns) const;

private:
  struct partial_summary {
    std::string title;
    std::int64_t start_ns = 0, spans = 0;
  };
  std::map<tracing::trace_id, partial_summary> traces_;
};

} // namespace troupe::policies::inspection

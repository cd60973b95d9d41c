#pragma once
#include "policies/diagnostics/inspector/aligned_trace.hpp"
#include <map>

/// The OpenTelemetry protocol for traces, over HTTP with protobuf.
namespace troupe::policies::inspection {

struct exported_request {
  std::uint64_t caller_span = 0; ///< From the header traceparent, or 0
  std::string title{};
};
/// By the ID of the request's first span.
using exported_requests = std::map<std::uint64_t, exported_request>;

/// Returns an ExportTraceServiceRequest with the spans that `requests` caused, or an empty string if there are none.
/// Other requests in the trace are left to their own API server or to another export. Results can be concatenated.
/// `wall_now_ns` is the Unix time of `trace.now_ns`.
[[nodiscard]] std::string encode_otlp(const aligned_trace& trace, const exported_requests& requests,
                                      std::int64_t wall_now_ns);

struct otlp_outcome {
  std::string error{}; ///< Empty if the collector took all spans
  bool retry = false;
};
/// With status 0, `body` says why there is no response.
[[nodiscard]] otlp_outcome read_otlp_response(int status, std::string_view body);

} // namespace troupe::policies::inspection

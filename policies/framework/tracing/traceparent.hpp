#pragma once
#include "policies/framework/tracing/context.hpp"
#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::tracing {

/// The header of W3C Trace Context.
struct traceparent {
  trace_id trace{};
  std::uint64_t parent = 0;
  bool sampled = false;
  bool operator==(const traceparent&) const = default;
};

/// Returns nothing for an invalid value. A version after 00 may have more fields.
[[nodiscard]] std::optional<traceparent> parse_traceparent(std::string_view value);
[[nodiscard]] std::string format_traceparent(const traceparent& header);
/// Removes "/troupe/trace/<ID>" from the start of `path`. Returns an empty ID if the path has no such prefix.
[[nodiscard]] trace_id take_trace_prefix(std::string& path);
/// Appends the query parameter "troupeTrace=<ID>" to a request target. It has the same effect as the path prefix.
[[nodiscard]] std::string with_trace_parameter(std::string_view target, trace_id trace);
/// Removes that parameter from the end of `query`. Returns an empty ID if it is not there.
[[nodiscard]] trace_id take_trace_parameter(std::string& query);
/// The redirect that replaces the prefix with the parameter. `path` is the part after the prefix. The result is
/// relative, because a proxy may serve the API below a path of its own.
[[nodiscard]] std::string location_without_prefix(std::string_view path, std::string_view query, trace_id trace);

/// Limits random samples, so that a flood of requests cannot start a flood of traces.
class sample_limiter {
public:
  static constexpr int burst = 32;
  static constexpr std::chrono::seconds interval{1};

  [[nodiscard]] bool try_take(std::chrono::steady_clock::time_point now);

private:
  std::chrono::steady_clock::time_point refilled_{};
};

} // namespace troupe::tracing

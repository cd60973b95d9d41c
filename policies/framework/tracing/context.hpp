#pragma once
#include <compare>
#include <cstdint>

namespace troupe::tracing {

/// The ID of a trace in W3C Trace Context. Zero means no trace.
struct trace_id {
  std::uint64_t high = 0, low = 0;

  explicit operator bool() const { return (high | low) != 0; }
  auto operator<=>(const trace_id&) const = default;
};

/// The point in a trace that caused some work. An empty context means that the work is not traced.
struct context {
  trace_id trace{};
  std::uint64_t span = 0;
  std::int64_t caused_ns = 0;  ///< On the monotonic clock of the host that ran `span`
  std::int64_t arrived_ns = 0; ///< When it came from another host, on this host's clock. 0 for a local cause.
  std::uint16_t age = 0;       ///< Grows with each span and timer in the chain of causes, so that loops leave the trace
  bool sampled = false;        ///< No user has requested the trace, so it is dropped first

  explicit operator bool() const { return static_cast<bool>(trace); }
};

/// What an interval of a trace was spent on.
enum class category : std::uint8_t {
  unknown, ///< Does not count as accounted for
  queue,   ///< In a mailbox or work queue
  handler,
  disk,
  network, ///< Between nodes
  outside, ///< A webhook, registry, container, probe, the kernel or the client
  timer,   ///< An intended delay, such as a backoff
};

} // namespace troupe::tracing

#pragma once
#include "policies/api/json.hpp"
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string_view>

namespace troupe::policies::metrics {

/// What an API server has answered since its start.
struct request_totals {
  struct timed {
    double count = 0, seconds = 0;
  };
  double all = 0, failed = 0;     ///< failed: with a code of 500 and above
  timed reads, writes;            ///< without watches and streams, which last as long as their clients like
  std::map<double, double> below; ///< so many of these took at most so many seconds
};

/// From the families `apiserver_request_total` and `apiserver_request_duration_seconds` of a page for Prometheus.
[[nodiscard]] request_totals read_request_totals(std::string_view page);

/// Counters and amounts of a machine and of the process on it, at one moment.
struct load_reading {
  double cpu_seconds = 0, process_cpu_seconds = 0;
  std::uint64_t memory_bytes = 0, process_memory_bytes = 0;
  std::uint64_t cores = 0, memory_capacity = 0;
  request_totals requests;
};

/// The load of the last hours, as rates between readings.
class load_history {
public:
  using seconds = std::chrono::seconds;
  using moment = std::chrono::milliseconds; ///< of a clock that nobody sets
  static constexpr seconds kept = std::chrono::hours(12);

  void add(moment at, load_reading reading);
  /// From the last reading to the next: a minute, and less while there is little to show.
  [[nodiscard]] seconds pause() const;
  /// The points of the last `span`, the oldest first, as one array for each figure. Where no request gives a latency,
  /// it is null.
  [[nodiscard]] api::json::object document(moment now, seconds span) const;

private:
  struct point {
    moment at;
    float cpu, memory, process_cpu, process_memory, requests, failures;
    float read_seconds, write_seconds, p99_seconds; ///< below zero: there was no such request
  };
  std::deque<point> points_;
  std::optional<load_reading> last_;
  moment first_at_{}, last_at_{};
};

} // namespace troupe::policies::metrics

#pragma once
#include "policies/api/json.hpp"
#include "policies/framework/tracing/latency.hpp"
#include <string>
#include <utility>
#include <vector>

namespace troupe::policies::inspection {

/// One sync of a log: what it made durable, and how long that took.
struct sync_sample {
  std::uint64_t took_ns = 0, entries = 0, bytes = 0;
};

/// Upper bounds in microseconds of the steps that metrics have: etcd's from a millisecond on, with three below them for
/// disks that are faster.
inline constexpr std::array<std::uint64_t, 17> sync_bounds_us{
  125,    250,    500,    1'000,   2'000,   4'000,     8'000,     16'000,   32'000,
  64'000, 128'000, 256'000, 512'000, 1'024'000, 2'048'000, 4'096'000, 8'192'000};

/// All syncs of a log since its process has started.
struct sync_counts {
  latency_counts steps{};                                     ///< for percentiles; halved before a step overflows
  std::array<std::uint64_t, sync_bounds_us.size() + 1> buckets{}; ///< for metrics; the last one has no bound
  std::uint64_t syncs = 0, total_ns = 0, worst_ns = 0;
  std::uint64_t entries = 0, entries_max = 0, bytes = 0;

  void add(const sync_sample& s) noexcept;
};

/// {"count", "p50Ns", "p99Ns", "worstNs", "entries", "entriesMax", "bytes"}
[[nodiscard]] api::json::object document(const sync_counts& c);

/// Histogram and counters in Prometheus' text form, by shard; named after etcd's.
[[nodiscard]] std::string sync_metrics(const std::vector<std::pair<std::uint32_t, sync_counts>>& by_shard);

} // namespace troupe::policies::inspection

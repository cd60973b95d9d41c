#pragma once
#include "policies/api/json.hpp"
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

/// What people see of the actors of a cluster: pure functions over samples that inspectors take.
namespace troupe::policies::inspection {

/// Counts of durations in steps of half an octave: from below 256 ns to above 12 s. A step is wrong by a third at most.
inline constexpr std::size_t latency_steps = 52;
using latency_counts = std::array<std::uint32_t, latency_steps>;

/// The step that a duration falls into.
[[nodiscard]] constexpr std::size_t latency_step(std::uint64_t ns) noexcept {
  constexpr unsigned first_octave = 8;
  if (ns < (std::uint64_t{1} << first_octave)) return 0;
  auto octave = static_cast<unsigned>(std::bit_width(ns)) - 1;
  auto upper_half = static_cast<std::size_t>((ns >> (octave - 1)) & 1);
  auto step = 1 + 2 * static_cast<std::size_t>(octave - first_octave) + upper_half;
  return step < latency_steps ? step : latency_steps - 1;
}

/// Upper bound of a step in nanoseconds; of the last step its lower bound, for it has no upper one.
[[nodiscard]] std::uint64_t latency_bound(std::size_t step) noexcept;

/// The duration below which that share of all durations lies, as the bound of its step; 0 where nothing was counted.
/// `share` is in (0, 1].
[[nodiscard]] std::uint64_t percentile(const latency_counts& counts, double share) noexcept;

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

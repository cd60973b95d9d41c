#include "policies/framework/tracing/latency.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include <algorithm>

namespace troupe::policies::inspection {

void sync_counts::add(const sync_sample& s) noexcept {
  constexpr std::uint32_t full = 1U << 31;
  if (++steps[latency_step(s.took_ns)] >= full)
    for (auto& each : steps) each /= 2;
  auto bound = std::lower_bound(sync_bounds_us.begin(), sync_bounds_us.end(), (s.took_ns + 999) / 1'000);
  ++buckets[static_cast<std::size_t>(bound - sync_bounds_us.begin())];
  ++syncs;
  total_ns += s.took_ns;
  worst_ns = std::max(worst_ns, s.took_ns);
  entries += s.entries;
  entries_max = std::max(entries_max, s.entries);
  bytes += s.bytes;
}

api::json::object document(const sync_counts& c) {
  // A step's bound may lie above all that was seen.
  auto at = [&](double share) { return std::min(percentile(c.steps, share), c.worst_ns); };
  return {{"count", c.syncs},     {"p50Ns", at(0.5)},           {"p99Ns", at(0.99)}, {"worstNs", c.worst_ns},
          {"entries", c.entries}, {"entriesMax", c.entries_max}, {"bytes", c.bytes}};
}

std::string sync_metrics(const std::vector<std::pair<std::uint32_t, sync_counts>>& by_shard) {
  metrics::exposition out;
  constexpr double us = 1e6, ns = 1e9;
  std::vector<double> bounds(sync_bounds_us.begin(), sync_bounds_us.end());
  for (auto& bound : bounds)
    bound /= us;
  // Dashboards ask for etcd's name.
  for (std::string_view duration : {"etcd_disk_wal_fsync_duration_seconds", "troupe_disk_wal_fsync_duration_seconds"}) {
    out.family(duration, "histogram", "Time to make a batch of the store's log durable.");
    for (auto& [shard, c] : by_shard)
      out.histogram({{"shard", std::to_string(shard)}}, bounds, {c.buckets.begin(), c.buckets.end()},
                    static_cast<double>(c.total_ns) / ns);
  }
  auto counter = [&](std::string_view name, std::string_view help, auto value) {
    out.family(name, "counter", help);
    for (auto& [shard, c] : by_shard)
      out.add({{"shard", std::to_string(shard)}}, static_cast<double>(value(c)));
  };
  counter("troupe_disk_wal_fsync_entries_total", "Entries of the store's log that syncs have made durable.",
          [](const sync_counts& c) { return c.entries; });
  counter("troupe_disk_wal_write_bytes_total", "Bytes of these entries.", [](const sync_counts& c) { return c.bytes; });
  return std::move(out).text();
}

} // namespace troupe::policies::inspection

#pragma once
#include "policies/kubelet/stats/node_stats.hpp"

namespace troupe::policies::metrics {

inline constexpr std::int64_t sampled_at = 1'797'926'400'000'000; // 2026-12-22T08:00:00Z

/// A node with one pod of one container.
inline node_stats sample() {
  node_stats n{.name = "n1", .sampled_us = sampled_at, .milli_cpu = 4000};
  n.machine.now = {
      .sampled_us = sampled_at, .cpu_ns = 90'000'000'000, .memory_bytes = 3 << 20, .working_set_bytes = 2 << 20};
  n.machine.memory_capacity = 8 << 20;
  n.machine.boot_us = sampled_at - 3'600'000'000;
  n.cpu = cpu_rates::rate{250'000'000, 15'000'000};
  pod_stats p{.name = "web", .ns = "shop", .uid = "u1", .id = "s1", .started_us = sampled_at - 60'000'000};
  container_stats c{
      .name = "nginx", .id = "c1", .image = "nginx:1", .started_us = sampled_at - 59'000'000, .memory_limit = 4 << 20};
  c.now = {.sampled_us = sampled_at, .cpu_ns = 1'500'000'000, .memory_bytes = 2 << 20, .working_set_bytes = 1 << 20};
  c.cpu = cpu_rates::rate{12'345'678, 15'020'000};
  p.containers = {c};
  p.whole = c.now;
  p.cpu = c.cpu;
  p.interfaces = {{.name = "eth0", .rx_bytes = 77, .tx_bytes = 88}};
  p.volumes = {{"data", "shelf", {.capacity_bytes = 1 << 30, .available_bytes = 700, .used_bytes = 300, .inodes = 9}}};
  n.pods = {p};
  return n;
}

} // namespace troupe::policies::metrics

#pragma once
#include "policies/runtime/interface/usage.hpp"
#include <map>
#include <string>

namespace troupe::policies::metrics {

/// Texts of the kernel's files about the whole machine; empty where there is none.
struct machine_files {
  std::string stat, meminfo, vmstat, loadavg; ///< below /proc
  std::string net_dev, route;                 ///< /proc/net/dev and /proc/net/route
  std::string partitions;                     ///< /proc/partitions
  std::string cpu_pressure, memory_pressure, io_pressure;
};

struct file_system {
  std::uint64_t capacity_bytes = 0, available_bytes = 0, used_bytes = 0;
  std::uint64_t inodes = 0, inodes_free = 0, inodes_used = 0;
};

struct machine_usage {
  usage now;
  std::uint64_t memory_capacity = 0, swap_capacity = 0;
  std::int64_t boot_us = 0; ///< UTC
  std::uint64_t processes_max = 0;
  std::vector<interface_usage> interfaces;                   ///< the one of the default route goes first
  std::map<std::string, std::string, std::less<>> devices;   ///< names of block devices by number: "254:0" is "vda"
  file_system disk;                                          ///< where the node keeps its data
  std::uint64_t pods_working_set = 0, pods_memory_limit = 0; ///< Of all pods together. Zero is no limit.
};

/// What the machine uses. `ticks`: clock ticks of the kernel a second, the unit of /proc/stat.
[[nodiscard]] machine_usage usage_of_machine(const machine_files& files, std::int64_t ticks);

} // namespace troupe::policies::metrics

#pragma once
#include "policies/runtime/interface/cgroup.hpp"
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// What machines, pods and containers use, and the forms in which Kubernetes' clients ask for it.
namespace troupe::policies::metrics {

/// How long processes waited for something: shares of the last 10, 60 and 300 seconds in percent, and the sum.
struct stall {
  double avg10 = 0, avg60 = 0, avg300 = 0;
  std::uint64_t total_us = 0;
};
/// Of one resource; `known` is false where the kernel does not say.
struct pressure {
  stall some, full;
  bool known = false;
};

/// Counters of a block device.
struct device_usage {
  std::string device; ///< as the kernel numbers it: "254:0"
  std::uint64_t reads = 0, writes = 0, read_bytes = 0, write_bytes = 0;
};

/// Counters since the start, and amounts at the time of the sample.
struct usage {
  std::int64_t sampled_us = 0; ///< UTC, microseconds since 1970
  std::uint64_t cpu_ns = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t working_set_bytes = 0; ///< without what could be reclaimed at once
  std::uint64_t rss_bytes = 0;
  std::uint64_t swap_bytes = 0;
  std::uint64_t cache_bytes = 0, mapped_bytes = 0;
  std::uint64_t page_faults = 0, major_page_faults = 0;
  std::uint64_t processes = 0;
  std::uint64_t periods = 0, throttled_periods = 0, throttled_ns = 0; ///< of the limit of CPU time
  pressure cpu, memory, io;
  std::vector<device_usage> devices; ///< of a control group
  std::uint64_t oom_kills = 0;
};

/// Counters of a network interface.
struct interface_usage {
  std::string name;
  std::uint64_t rx_bytes = 0, rx_packets = 0, rx_errors = 0, rx_dropped = 0;
  std::uint64_t tx_bytes = 0, tx_packets = 0, tx_errors = 0, tx_dropped = 0;
};

/// How much a question wants to know: each step reads more files of each control group.
enum class detail : std::uint8_t {
  cpu = 0,       ///< CPU time and throttling
  resources = 1, ///< and memory of containers
  all = 2,       ///< and processes, pressure and networks, of pods as well
  listeners = 3, ///< and the TCP addresses that pods listen on
};

/// The text of a file of one control group; empty if there is none. The controller names the hierarchy of version 1.
using group_reader = std::function<std::string(std::string_view controller, std::string_view file)>;

/// What a control group used, from the files that the wanted detail needs.
[[nodiscard]] usage usage_of_group(oci::cgroup_version version, const group_reader& read, detail wanted);

/// A file like `cpu.pressure` or `/proc/pressure/cpu`.
[[nodiscard]] pressure parse_pressure(std::string_view text);

/// The interfaces in a text like `/proc/net/dev`, without loopback.
[[nodiscard]] std::vector<interface_usage> parse_interfaces(std::string_view text);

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

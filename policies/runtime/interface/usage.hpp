#pragma once
#include <cstdint>
#include <string>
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
  cpu = 0,       ///< CPU time alone
  resources = 1, ///< and memory of containers
  all = 2,       ///< and processes, throttling, pressure and networks, of pods as well
  listeners = 3, ///< and the TCP addresses that pods listen on
};

} // namespace troupe::policies::metrics

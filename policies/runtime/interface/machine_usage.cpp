#include "policies/runtime/interface/machine_usage.hpp"
#include "policies/runtime/interface/control_group.hpp"
#include "policies/text/words.hpp"
#include <algorithm>

namespace troupe::policies::metrics {

namespace {

/// "MemFree:   123 kB" in bytes.
std::uint64_t kilobytes(std::string_view meminfo, std::string_view name) {
  while (!meminfo.empty()) {
    auto line = next_line(meminfo);
    if (!line.starts_with(name)) continue;
    line.remove_prefix(name.size());
    return number(next_word(line)) * 1024;
  }
  return 0;
}

/// Of the first line of /proc/stat, everything but idle, waiting for disks, and guests, which are in user time already.
std::uint64_t busy_ticks(std::string_view stat) {
  auto line = next_line(stat);
  if (next_word(line) != "cpu") return 0;
  constexpr int idle = 3, io_wait = 4, last = 7;
  std::uint64_t out = 0;
  for (int i = 0; i <= last; ++i) {
    auto ticks = number(next_word(line));
    if (i != idle && i != io_wait) out += ticks;
  }
  return out;
}

/// The interface of the default route: destination and mask are zero.
std::string_view default_interface(std::string_view route) {
  while (!route.empty()) {
    auto line = next_line(route);
    auto name = next_word(line);
    if (next_word(line) == "00000000") return name;
  }
  return {};
}

/// Lines of number, number, size and name below a head.
std::map<std::string, std::string, std::less<>> device_names(std::string_view partitions) {
  std::map<std::string, std::string, std::less<>> out;
  while (!partitions.empty()) {
    auto line = next_line(partitions);
    auto major = next_word(line), minor = next_word(line);
    next_word(line);
    if (auto name = next_word(line); !name.empty() && major != "major")
      out.emplace(std::string(major) + ":" + std::string(minor), name);
  }
  return out;
}

/// The second part of "3/420" in /proc/loadavg.
std::uint64_t all_processes(std::string_view loadavg) {
  auto at = loadavg.find('/');
  return at == loadavg.npos ? 0 : number(loadavg.substr(at + 1));
}

} // namespace

machine_usage usage_of_machine(const machine_files& f, std::int64_t ticks) {
  machine_usage out;
  constexpr std::uint64_t second_ns = 1'000'000'000;
  if (ticks > 0) out.now.cpu_ns = busy_ticks(f.stat) * (second_ns / static_cast<std::uint64_t>(ticks));
  out.boot_us = static_cast<std::int64_t>(oci::stat_value(f.stat, "btime")) * 1'000'000;
  auto memory = [&](std::string_view name) { return kilobytes(f.meminfo, name); };
  out.memory_capacity = memory("MemTotal:");
  out.now.memory_bytes = out.memory_capacity - std::min(out.memory_capacity, memory("MemFree:"));
  out.now.working_set_bytes = oci::working_set(out.now.memory_bytes, memory("Inactive(file):"));
  out.now.rss_bytes = memory("AnonPages:");
  out.now.cache_bytes = memory("Cached:");
  out.now.mapped_bytes = memory("Mapped:");
  out.swap_capacity = memory("SwapTotal:");
  out.now.swap_bytes = out.swap_capacity - std::min(out.swap_capacity, memory("SwapFree:"));
  out.now.page_faults = oci::stat_value(f.vmstat, "pgfault");
  out.now.major_page_faults = oci::stat_value(f.vmstat, "pgmajfault");
  out.now.oom_kills = oci::stat_value(f.vmstat, "oom_kill");
  out.now.processes = all_processes(f.loadavg);
  out.now.cpu = parse_pressure(f.cpu_pressure);
  out.now.memory = parse_pressure(f.memory_pressure);
  out.now.io = parse_pressure(f.io_pressure);
  out.devices = device_names(f.partitions);
  out.interfaces = parse_interfaces(f.net_dev);
  auto first = default_interface(f.route);
  std::stable_partition(out.interfaces.begin(), out.interfaces.end(), [&](auto& i) { return i.name == first; });
  return out;
}

} // namespace troupe::policies::metrics

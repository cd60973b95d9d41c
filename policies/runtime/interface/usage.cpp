#include "policies/runtime/interface/usage.hpp"
#include "policies/text/words.hpp"
#include <algorithm>

namespace troupe::policies::metrics {

namespace {

device_usage& device_of(std::vector<device_usage>& all, std::string_view device) {
  for (auto& d : all)
    if (d.device == device) return d;
  return all.emplace_back(device_usage{.device = std::string(device)});
}

/// Lines like "254:0 Read 4096", of version 1.
void add_directions(std::vector<device_usage>& to, std::string_view text, std::uint64_t device_usage::* read,
                    std::uint64_t device_usage::* written) {
  while (!text.empty()) {
    auto line = next_line(text);
    auto device = next_word(line), direction = next_word(line);
    if (direction == "Read") device_of(to, device).*read = number(next_word(line));
    if (direction == "Write") device_of(to, device).*written = number(next_word(line));
  }
}

/// "254:0 rbytes=4096 wbytes=0 rios=1 wios=0 dbytes=0 dios=0", of version 2.
std::vector<device_usage> parse_io_stat(std::string_view text) {
  std::vector<device_usage> out;
  while (!text.empty()) {
    auto line = next_line(text);
    auto& d = out.emplace_back(device_usage{.device = std::string(next_word(line))});
    for (auto word = next_word(line); !word.empty(); word = next_word(line)) {
      auto value = number(word.substr(std::min(word.find('=') + 1, word.size())));
      if (word.starts_with("rbytes=")) d.read_bytes = value;
      if (word.starts_with("wbytes=")) d.write_bytes = value;
      if (word.starts_with("rios=")) d.reads = value;
      if (word.starts_with("wios=")) d.writes = value;
    }
  }
  return out;
}

usage of_version_1(const group_reader& read, detail wanted) {
  usage out;
  out.cpu_ns = number(read("cpuacct", "cpuacct.usage"));
  auto cpu = read("cpu", "cpu.stat");
  out.periods = oci::stat_value(cpu, "nr_periods");
  out.throttled_periods = oci::stat_value(cpu, "nr_throttled");
  out.throttled_ns = oci::stat_value(cpu, "throttled_time");
  if (wanted == detail::cpu) return out;
  // One file has everything about memory but its sum, which the kernel keeps apart.
  auto stat = read("memory", "memory.stat");
  out.memory_bytes = number(read("memory", "memory.usage_in_bytes"));
  out.working_set_bytes = oci::working_set(out.memory_bytes, oci::stat_value(stat, "total_inactive_file"));
  out.rss_bytes = oci::stat_value(stat, "total_rss");
  out.swap_bytes = oci::stat_value(stat, "total_swap");
  out.cache_bytes = oci::stat_value(stat, "total_cache");
  out.mapped_bytes = oci::stat_value(stat, "total_mapped_file");
  out.page_faults = oci::stat_value(stat, "total_pgfault");
  out.major_page_faults = oci::stat_value(stat, "total_pgmajfault");
  if (wanted == detail::resources) return out;
  out.processes = number(read("pids", "pids.current"));
  out.oom_kills = oci::stat_value(read("memory", "memory.oom_control"), "oom_kill");
  add_directions(out.devices, read("blkio", "blkio.throttle.io_service_bytes_recursive"), &device_usage::read_bytes,
                 &device_usage::write_bytes);
  add_directions(out.devices, read("blkio", "blkio.throttle.io_serviced_recursive"), &device_usage::reads,
                 &device_usage::writes);
  return out;
}

usage of_version_2(const group_reader& read, detail wanted) {
  usage out;
  auto cpu = read("", "cpu.stat");
  out.cpu_ns = oci::stat_value(cpu, "usage_usec") * 1000;
  out.periods = oci::stat_value(cpu, "nr_periods");
  out.throttled_periods = oci::stat_value(cpu, "nr_throttled");
  out.throttled_ns = oci::stat_value(cpu, "throttled_usec") * 1000;
  if (wanted == detail::cpu) return out;
  auto stat = read("", "memory.stat");
  out.memory_bytes = number(read("", "memory.current"));
  out.working_set_bytes = oci::working_set(out.memory_bytes, oci::stat_value(stat, "inactive_file"));
  out.rss_bytes = oci::stat_value(stat, "anon");
  out.swap_bytes = number(read("", "memory.swap.current"));
  out.cache_bytes = oci::stat_value(stat, "file");
  out.mapped_bytes = oci::stat_value(stat, "file_mapped");
  out.page_faults = oci::stat_value(stat, "pgfault");
  out.major_page_faults = oci::stat_value(stat, "pgmajfault");
  if (wanted == detail::resources) return out;
  out.processes = number(read("", "pids.current"));
  out.oom_kills = oci::stat_value(read("", "memory.events"), "oom_kill");
  out.devices = parse_io_stat(read("", "io.stat"));
  out.cpu = parse_pressure(read("", "cpu.pressure"));
  out.memory = parse_pressure(read("", "memory.pressure"));
  out.io = parse_pressure(read("", "io.pressure"));
  return out;
}

/// "avg10=1.23" and its siblings.
stall stall_of(std::string_view line) {
  stall out;
  next_word(line); // "some" or "full"
  for (auto word = next_word(line); !word.empty(); word = next_word(line)) {
    auto at = word.find('=');
    if (at == word.npos) continue;
    auto name = word.substr(0, at), value = word.substr(at + 1);
    if (name == "avg10") out.avg10 = decimal(value);
    if (name == "avg60") out.avg60 = decimal(value);
    if (name == "avg300") out.avg300 = decimal(value);
    if (name == "total") out.total_us = number(value);
  }
  return out;
}

} // namespace

usage usage_of_group(oci::cgroup_version version, const group_reader& read, detail wanted) {
  return version == oci::cgroup_version::v2 ? of_version_2(read, wanted) : of_version_1(read, wanted);
}

pressure parse_pressure(std::string_view text) {
  pressure out;
  while (!text.empty()) {
    auto line = next_line(text);
    if (line.starts_with("some ")) out.some = stall_of(line), out.known = true;
    if (line.starts_with("full ")) out.full = stall_of(line), out.known = true;
  }
  return out;
}

std::vector<interface_usage> parse_interfaces(std::string_view text) {
  std::vector<interface_usage> out;
  while (!text.empty()) {
    auto line = next_line(text);
    auto colon = line.find(':');
    if (colon == line.npos) continue; // One of the two lines of the head.
    auto name = line.substr(0, colon);
    interface_usage i{.name = std::string(next_word(name))};
    if (i.name == "lo") continue;
    line.remove_prefix(colon + 1);
    // Eight columns a direction: bytes, packets, errors, dropped, and four that nobody asks for.
    std::uint64_t columns[16] = {};
    for (auto& c : columns)
      c = number(next_word(line));
    i.rx_bytes = columns[0], i.rx_packets = columns[1], i.rx_errors = columns[2], i.rx_dropped = columns[3];
    i.tx_bytes = columns[8], i.tx_packets = columns[9], i.tx_errors = columns[10], i.tx_dropped = columns[11];
    out.push_back(std::move(i));
  }
  return out;
}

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

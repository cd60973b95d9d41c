#include "actors/kubelet/machine.hpp"
#include "net/process/user_namespace.hpp"
#include "policies/kubelet/pod/pod_network.hpp"
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sched.h>
#include <sstream>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace {

std::string first_line(const std::string& path) {
  auto text = text_of_file(path);
  return text.substr(0, text.find('\n'));
}

/// Bytes in huge pages by the size of one.
std::map<std::int64_t, std::int64_t> huge_pages() {
  std::map<std::int64_t, std::int64_t> out;
  std::error_code ignored;
  constexpr std::string_view prefix = "hugepages-"; // "hugepages-2048kB"
  for (auto& entry : std::filesystem::directory_iterator("/sys/kernel/mm/hugepages", ignored)) {
    auto name = entry.path().filename().string();
    if (!name.starts_with(prefix)) continue;
    auto size = std::strtoll(name.c_str() + prefix.size(), nullptr, 10) * 1024;
    out[size] = size * std::strtoll(text_of_file(entry.path() / "nr_hugepages").c_str(), nullptr, 10);
  }
  return out;
}

std::string pretty_name() {
  std::istringstream lines(text_of_file("/etc/os-release"));
  for (std::string line; std::getline(lines, line);)
    if (line.starts_with("PRETTY_NAME=\"") && line.ends_with('"')) return line.substr(13, line.size() - 14);
  return "Linux";
}

policies::metrics::machine_usage with_eviction_signals(policies::metrics::machine_files f,
                                                       const std::string& data_dir) {
  f.meminfo = text_of_file("/proc/meminfo");
  f.loadavg = text_of_file("/proc/loadavg");
  auto out = policies::metrics::usage_of_machine(f, ::sysconf(_SC_CLK_TCK));
  out.processes_max = std::strtoull(text_of_file("/proc/sys/kernel/pid_max").c_str(), nullptr, 10);
  out.disk = file_system_of(data_dir);
  return out;
}

} // namespace

std::string text_of_file(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

std::string resolv_conf_for_pods(const resolver_files& files) {
  auto text = text_of_file(files.usual);
  if (!policies::node::names_only_a_stub(policies::node::parse_resolv_conf(text))) return text;
  auto behind = text_of_file(files.resolved);
  return behind.empty() ? text : behind;
}

std::string resolv_conf_for_host(const std::string& dns_address, const resolver_files& files) {
  auto behind = resolv_conf_for_pods(files);
  const bool would_loop = std::ranges::count(policies::node::parse_resolv_conf(behind).servers, dns_address) > 0;
  return would_loop ? behind : text_of_file(files.usual);
}

policies::metrics::machine_usage machine_usage(const std::string& data_dir) {
  policies::metrics::machine_files f;
  f.stat = text_of_file("/proc/stat");
  f.vmstat = text_of_file("/proc/vmstat");
  f.net_dev = text_of_file("/proc/net/dev");
  f.route = text_of_file("/proc/net/route");
  f.partitions = text_of_file("/proc/partitions");
  f.cpu_pressure = text_of_file("/proc/pressure/cpu");
  f.memory_pressure = text_of_file("/proc/pressure/memory");
  f.io_pressure = text_of_file("/proc/pressure/io");
  return with_eviction_signals(std::move(f), data_dir);
}

policies::metrics::machine_usage eviction_signals(const std::string& data_dir) {
  return with_eviction_signals({}, data_dir);
}

policies::metrics::file_system file_system_of(const std::string& path) {
  struct statvfs disk {};
  if (::statvfs(path.c_str(), &disk) != 0) return {};
  return {.capacity_bytes = disk.f_blocks * disk.f_frsize,
          .available_bytes = disk.f_bavail * disk.f_frsize,
          .used_bytes = (disk.f_blocks - disk.f_bfree) * disk.f_frsize,
          .inodes = disk.f_files,
          .inodes_free = disk.f_ffree,
          .inodes_used = disk.f_files - disk.f_ffree};
}

policies::node::node_facts machine_facts(const std::string& data_dir) {
  policies::node::node_facts f;
  cpu_set_t set;
  f.milli_cpu =
      ::sched_getaffinity(0, sizeof set, &set) == 0 ? CPU_COUNT(&set) * 1000 : ::sysconf(_SC_NPROCESSORS_ONLN) * 1000;
  const auto memory = policies::metrics::usage_of_machine({.meminfo = text_of_file("/proc/meminfo")}, 0);
  f.memory_bytes = static_cast<std::int64_t>(memory.memory_capacity);
  f.swap_bytes = static_cast<std::int64_t>(memory.swap_capacity);
  f.huge_pages = huge_pages();
  f.storage_bytes = static_cast<std::int64_t>(file_system_of(data_dir).capacity_bytes);
  utsname system{};
  if (::uname(&system) == 0) {
    f.kernel = system.release;
    std::string machine = system.machine;
    f.arch = machine == "x86_64" ? "amd64" : machine == "aarch64" ? "arm64" : machine;
  }
  f.os_image = pretty_name();
  f.machine_id = first_line("/etc/machine-id");
  f.system_uuid = first_line("/sys/class/dmi/id/product_uuid");
  if (f.system_uuid.empty()) f.system_uuid = f.machine_id;
  f.boot_id = first_line("/proc/sys/kernel/random/boot_id");
  f.in_user_namespace = net::process::in_user_namespace();
  return f;
}

} // namespace troupe::actors::kubelet

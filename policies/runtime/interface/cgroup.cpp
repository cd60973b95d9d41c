#include "policies/runtime/interface/cgroup.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::oci {

constexpr std::string_view pause_prefix = "pause-";

std::string cgroup_root(std::string_view instance) { return fmt::format("/kubepods-{}", instance); }

std::string pause_group(std::string_view pod_group, std::string_view sandbox) {
  return fmt::format("{}/{}{}", pod_group, pause_prefix, sandbox);
}

bool is_pause_group(std::string_view name) noexcept { return name.starts_with(pause_prefix); }

std::uint64_t stat_value(std::string_view content, std::string_view key) noexcept {
  while (!content.empty()) {
    auto line = text::take_until(content, '\n');
    if (line.starts_with(key) && line.substr(key.size()).starts_with(' '))
      return text::leading_number<std::uint64_t>(line.substr(key.size() + 1));
  }
  return 0;
}

resources wider(const resources& a, const resources& b) {
  auto larger = [](std::int64_t x, std::int64_t y) { return x == 0 || y == 0 ? 0 : std::max(x, y); };
  resources out = b;
  out.cpu_shares = larger(a.cpu_shares, b.cpu_shares);
  out.cpu_quota_us = larger(a.cpu_quota_us, b.cpu_quota_us);
  out.memory_limit_bytes = larger(a.memory_limit_bytes, b.memory_limit_bytes);
  return out;
}

std::int64_t cpu_weight(std::int64_t shares) noexcept {
  shares = std::clamp<std::int64_t>(shares, 2, 262144);
  return 1 + ((shares - 2) * 9999) / 262142;
}

std::vector<cgroup_write> limit_writes(cgroup_version version, const resources& limits) {
  std::vector<cgroup_write> out;
  const bool v1 = version == cgroup_version::v1;
  for (auto& [size, bytes] : limits.huge_pages)
    out.push_back({v1 ? "hugetlb" : "", fmt::format("hugetlb.{}.{}", size, v1 ? "limit_in_bytes" : "max"),
                   fmt::to_string(bytes)});
  auto period = limits.cpu_period_us > 0 ? limits.cpu_period_us : 100'000;
  if (version == cgroup_version::v1) {
    if (limits.cpu_shares > 0) out.push_back({"cpu", "cpu.shares", fmt::to_string(limits.cpu_shares)});
    if (limits.cpu_quota_us > 0) {
      out.push_back({"cpu", "cpu.cfs_period_us", fmt::to_string(period)});
      out.push_back({"cpu", "cpu.cfs_quota_us", fmt::to_string(limits.cpu_quota_us)});
    }
    if (limits.memory_limit_bytes > 0)
      out.push_back({"memory", "memory.limit_in_bytes", fmt::to_string(limits.memory_limit_bytes)});
    if (limits.pids_limit > 0) out.push_back({"pids", "pids.max", fmt::to_string(limits.pids_limit)});
    return out;
  }
  if (limits.cpu_shares > 0) out.push_back({"", "cpu.weight", fmt::to_string(cpu_weight(limits.cpu_shares))});
  if (limits.cpu_quota_us > 0) out.push_back({"", "cpu.max", fmt::format("{} {}", limits.cpu_quota_us, period)});
  if (limits.memory_limit_bytes > 0) out.push_back({"", "memory.max", fmt::to_string(limits.memory_limit_bytes)});
  if (limits.swap_limit_bytes >= 0) out.push_back({"", "memory.swap.max", fmt::to_string(limits.swap_limit_bytes)});
  if (limits.pids_limit > 0) out.push_back({"", "pids.max", fmt::to_string(limits.pids_limit)});
  return out;
}

std::uint64_t working_set(std::uint64_t usage, std::uint64_t inactive_file) noexcept {
  return usage > inactive_file ? usage - inactive_file : 0;
}

} // namespace troupe::policies::oci

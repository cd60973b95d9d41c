#include "policies/runtime/slice.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::oci {

namespace {

/// In the name of a slice, a hyphen separates the levels.
std::string slice_level(std::string_view name) {
  std::string out(name);
  std::ranges::replace(out, '-', '_');
  return out;
}

} // namespace

std::string slice_root(std::string_view instance) { return fmt::format("/kubepods_{}.slice", slice_level(instance)); }

std::string slice_path(std::string_view instance, std::string_view parent) {
  auto path = slice_root(instance);
  auto name = "kubepods_" + slice_level(instance);
  for (const auto level : text::split(parent, '/')) {
    name += "-" + slice_level(level);
    path += fmt::format("/{}.slice", name);
  }
  return path;
}

bool is_slice(std::string_view cgroup) noexcept { return cgroup.ends_with(".slice"); }

std::map<std::string, std::uint64_t> slice_properties(cgroup_version version, const resources& limits) {
  const bool v1 = version == cgroup_version::v1;
  std::map<std::string, std::uint64_t> out;
  if (limits.cpu_shares > 0)
    out[v1 ? "CPUShares" : "CPUWeight"] = v1 ? limits.cpu_shares : cpu_weight(limits.cpu_shares);
  if (limits.cpu_quota_us > 0) {
    // systemd saves the quota in whole percents, and would round it down.
    constexpr std::int64_t second_us = 1'000'000, percent_us = second_us / 100;
    const auto period = limits.cpu_period_us > 0 ? limits.cpu_period_us : second_us / 10;
    const auto per_second = limits.cpu_quota_us * second_us / period;
    out["CPUQuotaPerSecUSec"] = (per_second + percent_us - 1) / percent_us * percent_us;
  }
  if (limits.memory_limit_bytes > 0) out[v1 ? "MemoryLimit" : "MemoryMax"] = limits.memory_limit_bytes;
  if (limits.swap_limit_bytes >= 0 && !v1) out["MemorySwapMax"] = limits.swap_limit_bytes;
  if (limits.pids_limit > 0) out["TasksMax"] = limits.pids_limit;
  return out;
}

std::string container_cgroup(std::string_view pod, std::string_view cgroups_path) {
  if (!is_slice(pod)) return std::string(cgroups_path.substr(0, cgroups_path.rfind('/')) == pod ? cgroups_path : "");
  const auto parts = text::split(cgroups_path, ':');
  if (parts.size() != 3 || !pod.ends_with(fmt::format("/{}", parts[0]))) return {};
  return fmt::format("{}/{}-{}.scope", pod, parts[1], parts[2]);
}

} // namespace troupe::policies::oci

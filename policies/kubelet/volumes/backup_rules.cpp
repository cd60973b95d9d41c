#include "policies/kubelet/volumes/backup_rules.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/framework/units.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

std::vector<std::string> backup_hook_of(corev1::pod pod, std::string_view annotation) {
  const auto value = text::trim(pod.annotations()[annotation]);
  if (value.empty()) return {};
  // A shell command can also start with a bracket, but then a space follows.
  const auto list = api::parse_or_null(value);
  if (!list.is_array() && !value.starts_with("[\"")) return {"/bin/sh", "-c", std::string(value)};
  auto command = api::strings_at(api::json::object{{"command", list}}, {"command"});
  if (command.empty() || command.size() != list.as_array().size())
    throw command_error(fmt::format("{} must be a shell command or a JSON list of strings", annotation));
  return command;
}

void read_backup_timeout(corev1::pod pod, std::string_view annotation, std::chrono::seconds least,
                         std::chrono::minutes most, std::chrono::milliseconds& timeout) {
  const auto value = pod.annotations()[annotation];
  if (value.empty()) return;
  const auto valid = units::durations(units::millisecond, least.count() * units::second, most.count() * units::minute);
  const auto parsed = units::parse(value, valid);
  if (!parsed) throw command_error(fmt::format("{}: {}", annotation, parsed.error()));
  timeout = std::chrono::milliseconds(*parsed / units::millisecond);
}

/// The margin absorbs the writes between two checks, and leaves some room for pods.
std::uint64_t threshold_with_margin(const eviction_threshold& threshold, std::uint64_t capacity) {
  constexpr std::uint64_t bytes_min = 32 << 20, bytes_max = 1 << 30, inodes_min = 1'000, inodes_max = 10'000;
  if (capacity == 0 || threshold.amount == 0) return 0; // Such a threshold never evicts a pod.
  const std::uint64_t percent = capacity / 100;
  const auto margin = threshold.what == signal::disk ? std::clamp(percent, bytes_min, bytes_max)
                                                     : std::clamp(percent, inodes_min, inodes_max);
  return static_cast<std::uint64_t>(threshold.of(static_cast<std::int64_t>(capacity))) + margin;
}

} // namespace

error_or<pod_backup_rules> backup_rules_of(corev1::pod pod) {
  using std::chrono::minutes, std::chrono::seconds;
  pod_backup_rules rules;
  try {
    rules.pre_hook = backup_hook_of(pod, "troupe.dev/backup-pre-hook");
    rules.post_hook = backup_hook_of(pod, "troupe.dev/backup-post-hook");
    read_backup_timeout(pod, "troupe.dev/backup-hook-timeout", seconds(1), minutes(10), rules.hook_timeout);
    read_backup_timeout(pod, "troupe.dev/backup-freeze-timeout", seconds(0), minutes(5), rules.freeze_timeout);
  } catch (const command_error& error) {
    return failure(fmt::format("pod {}: {}", pod.name(), error.what()));
  }
  rules.container = pod.annotations()["troupe.dev/backup-hook-container"];
  for (const auto container : pod.spec().containers())
    if (rules.container.empty()) rules.container = container.name();
  return rules;
}

std::string backup_caveat(const api::object& pod, bool is_running) {
  constexpr std::string_view prefix = "troupe.dev/backup-";
  constexpr std::array<std::string_view, 5> known{"pre-hook", "post-hook", "hook-timeout", "hook-container",
                                                  "freeze-timeout"};
  for (const auto& each : pod.annotations())
    if (const std::string_view key = each.key();
        key.starts_with(prefix) && std::ranges::count(known, key.substr(prefix.size())) == 0)
      return fmt::format("the annotation {} of pod {} is unknown, and was ignored", key, pod.name());
  if (is_running || api::string_at(pod.annotations(), {"troupe.dev/backup-pre-hook"}).empty()) return {};
  return fmt::format("pod {} was not running, so its pre hook was skipped", pod.name());
}

std::string freezer_file(std::string_view process_cgroups, std::string_view pod_uid) {
  const auto name = fmt::format("pod{}", pod_uid);
  std::string unified;
  for (auto path : text::split(process_cgroups, '\n')) {
    text::take_until(path, ':');
    const auto controllers = text::take_until(path, ':');
    // The names of systemd slices have underscores instead of hyphens.
    const auto at = std::min(path.find(name), path.find(text::replace_all(name, "-", "_")));
    if (pod_uid.empty() || at == std::string_view::npos) continue;
    const auto group = path.substr(0, path.find('/', at));
    if (controllers == "freezer") return fmt::format("/sys/fs/cgroup/freezer{}/freezer.state", group);
    if (controllers.empty()) unified = fmt::format("/sys/fs/cgroup{}/cgroup.freeze", group);
  }
  return unified;
}

std::uint64_t eviction_reserve_bytes(const std::vector<eviction_threshold>& thresholds,
                                     const metrics::file_system& disk) {
  std::uint64_t reserve = 0;
  for (const auto& threshold : thresholds)
    if (threshold.what == signal::disk)
      reserve = std::max(reserve, threshold_with_margin(threshold, disk.capacity_bytes));
  return reserve;
}

std::uint64_t eviction_reserve_inodes(const std::vector<eviction_threshold>& thresholds,
                                      const metrics::file_system& disk) {
  std::uint64_t reserve = 0;
  for (const auto& threshold : thresholds)
    if (threshold.what == signal::inodes) reserve = std::max(reserve, threshold_with_margin(threshold, disk.inodes));
  return reserve;
}

error_or<> check_eviction_reserve(const std::vector<eviction_threshold>& thresholds, const metrics::file_system& disk,
                                  std::uint64_t bytes) {
  const auto remaining = disk.available_bytes - std::min(disk.available_bytes, bytes);
  for (const auto& threshold : thresholds) {
    const auto reserve =
        threshold_with_margin(threshold, threshold.what == signal::disk ? disk.capacity_bytes : disk.inodes);
    if (threshold.what == signal::disk && remaining < reserve)
      return failure(fmt::format("the operation would leave less than {} MiB free, which is too close to the "
                                 "eviction threshold nodefs.available<{}",
                                 reserve >> 20, threshold.text));
    if (threshold.what == signal::inodes && disk.inodes_free < reserve)
      return failure(fmt::format("the operation would leave fewer than {} inodes free, which is too close to "
                                 "the eviction threshold nodefs.inodesFree<{}",
                                 reserve, threshold.text));
  }
  return {};
}

} // namespace troupe::policies::node

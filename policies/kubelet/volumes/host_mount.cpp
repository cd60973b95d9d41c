#include "policies/kubelet/volumes/host_mount.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>

namespace troupe::policies::volumes {

bool is_mounted_by_host(corev1::persistent_volume volume) noexcept {
  return is_remote(volume) || volume.spec().iscsi() ||
         (volume.spec().local() && volume.spec().volume_mode() != "Block");
}

bool is_remote(corev1::persistent_volume volume) noexcept { return static_cast<bool>(volume.spec().nfs()); }

std::string_view folder_of(corev1::persistent_volume volume) noexcept {
  return is_remote(volume)       ? "kubernetes.io~nfs"
         : volume.spec().iscsi() ? "kubernetes.io~iscsi"
                                 : "kubernetes.io~local-volume";
}

std::vector<std::string> mount_options(corev1::persistent_volume volume, bool read_only) {
  const auto options = volume.spec().mount_options();
  std::set<std::string> out(options.begin(), options.end());
  if (read_only) out.insert("ro");
  return {out.begin(), out.end()};
}

command_line mount_command(std::string_view type, const std::vector<std::string>& options, std::string_view source,
                           std::string_view at) {
  command_line out{"mount", "-t", type};
  if (!options.empty()) out.add({"-o", fmt::format("{}", fmt::join(options, ","))});
  return out.add({source, at});
}

command_line share_command(corev1::persistent_volume volume, bool read_only, std::string_view at) {
  auto server = volume.spec().nfs().server(), path = volume.spec().nfs().path();
  bool six = server.find(':') != server.npos && !server.starts_with('[');
  auto source = fmt::format("{}{}{}:{}", six ? "[" : "", server, six ? "]" : "", path);
  read_only = read_only || volume.spec().nfs().read_only();
  return mount_command("nfs", mount_options(volume, read_only), source, at);
}

std::string end_text(const command_end& how) {
  if (how.timed_out) return "timed out";
  constexpr int signals = 128;
  return how.code > signals ? fmt::format("signal {}", how.code - signals) : fmt::format("exit status {}", how.code);
}

std::string mount_problem(const command_line& command, const command_end& how) {
  if (how.code == -1 && !how.timed_out) return fmt::format("mount failed: {}", how.output);
  return fmt::format("mount failed: {}\nMounting command: {}\nMounting arguments: {}\nOutput: {}", end_text(how),
                     command.program(), fmt::join(command.words().begin() + 1, command.words().end(), " "), how.output);
}

} // namespace troupe::policies::volumes

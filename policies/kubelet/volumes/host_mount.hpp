#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/text/command_line.hpp"
#include <string>
#include <string_view>
#include <vector>

/// Volumes that a node mounts by programs of its host, as somebody would at a prompt.
namespace troupe::policies::volumes {

using text::command_line;

/// Shares (`nfs`), disks on the network (`iscsi`), and what is on the node already (`local`) unless it is used raw.
[[nodiscard]] bool is_mounted_by_host(corev1::persistent_volume volume) noexcept;
/// Whether a server may keep everybody waiting who touches the files.
[[nodiscard]] bool is_remote(corev1::persistent_volume volume) noexcept;
/// Its folder below "volumes" of a pod's directory: "kubernetes.io~nfs".
[[nodiscard]] std::string_view folder_of(corev1::persistent_volume volume) noexcept;

/// `mountOptions` of the volume, each once, with "ro" where nobody shall write.
[[nodiscard]] std::vector<std::string> mount_options(corev1::persistent_volume volume, bool read_only);
[[nodiscard]] command_line mount_command(std::string_view type, const std::vector<std::string>& options,
                                         std::string_view source, std::string_view at);
/// For a volume with `nfs`.
[[nodiscard]] command_line share_command(corev1::persistent_volume volume, bool read_only, std::string_view at);

/// How a program ended.
struct command_end {
  int code = 0; ///< -1: it did not start, and `output` says why
  bool timed_out = false;
  std::string_view output;
};
/// What users are told of a mount that failed, in the form that they know from Kubernetes.
[[nodiscard]] std::string mount_problem(const command_line& command, const command_end& how);
/// "exit status 32"
[[nodiscard]] std::string end_text(const command_end& how);

/// What the kernel has mounted, in the order of mounting: /proc/self/mountinfo. To read it asks no server.
struct mount_entry {
  std::string path, type;
  std::string device; ///< "8:1"
};
[[nodiscard]] std::vector<mount_entry> parse_mount_table(std::string_view text);

/// Mounts of host programs for the pod with that directory, and whatever else leads to a server there. The last mounted
/// one first, as they have to go.
[[nodiscard]] std::vector<std::string> mounts_of_pod(const std::vector<mount_entry>& all, std::string_view directory);

} // namespace troupe::policies::volumes

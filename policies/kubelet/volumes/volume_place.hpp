#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/downward.hpp"
#include "policies/kubelet/pod/expansion.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// Where the volumes and files of a pod lie on the node.
namespace troupe::policies::node {

enum class volume_kind : std::uint8_t {
  content,    ///< files that the kubelet writes: configMap, secret, downwardAPI, projected
  empty,      ///< emptyDir on disk
  memory,     ///< emptyDir with medium Memory: a tmpfs
  host_path,
  image,      ///< an image, which the runtime mounts: the path is its name
  claimed     ///< the volume of a claim, which a volume plugin has brought there
};

struct volume_place {
  std::string name;
  volume_kind kind = volume_kind::content;
  std::string path;             ///< directory, or for host_path what the pod named
  std::string host_path_type;   ///< "", "Directory", "DirectoryOrCreate", "File", "FileOrCreate", "Socket", …
  std::int64_t size_limit = 0;  ///< of a tmpfs, bytes; 0: none
  std::string page_size;        ///< of a volume of huge pages, "2Mi"; empty: of common memory
  bool in_memory = false;       ///< content that must not reach a disk: secrets and tokens
  bool read_only = false;       ///< of a claim: nobody may write
};
/// Where plugins have brought the volumes of claims, by the name of the volume in the pod.
struct claimed_place {
  std::string path;
  bool read_only = false;
  bool block = false;  ///< a device, not a directory
  bool remote = false; ///< a server may keep everybody waiting who looks at it
};
using claimed_places = std::map<std::string, claimed_place, std::less<>>;

/// "<pods_dir>/<uid>"
[[nodiscard]] std::string pod_directory(std::string_view pods_dir, corev1::pod pod);
/// Places of the volumes of a pod below `pod_dir`, of those of claims only where plugins have brought them; fails for a
/// volume type that nodes of Troupe cannot mount.
[[nodiscard]] error_or<std::vector<volume_place>> volume_places(corev1::pod pod, std::string_view pod_dir,
                                                                const claimed_places& claimed = {});

/// Whether a sub path stays inside of its volume: relative and without "..".
[[nodiscard]] bool is_safe_sub_path(std::string_view path);

/// A volume mount of a container: `mount.host_path` is the volume's place, and `sub_path` below it, if not empty, is to
/// be made and resolved without following links out of the volume.
struct planned_mount {
  oci::mount_point mount;
  std::string sub_path;
  bool has_content = false; ///< The kubelet writes the volume's files.
};
/// The volume mounts of a container; `lookup` expands subPathExpr.
[[nodiscard]] error_or<std::vector<planned_mount>>
volume_mounts(corev1::container container, const std::vector<volume_place>& places, const variable_lookup& lookup);

/// The block devices of a container (`volumeDevices`).
[[nodiscard]] error_or<std::vector<oci::device>> volume_devices(corev1::container container,
                                                                const claimed_places& claimed);

/// Fails if a host path of that type cannot be used. `found` is its actual type: "", "Directory", "File",
/// "Socket", "CharDevice", "BlockDevice". DirectoryOrCreate and FileOrCreate accept that nothing is there.
[[nodiscard]] error_or<> check_host_path_type(std::string_view path, std::string_view type, std::string_view found);

/// "<logs>/<ns>_<pod>_<uid>": the sandbox's log directory, as /var/log/pods.
[[nodiscard]] std::string log_directory(std::string_view logs, corev1::pod pod);
/// "<log directory>/<container>/<attempt>.log"
[[nodiscard]] std::string log_file(std::string_view logs, corev1::pod pod, std::string_view container,
                                   std::uint32_t attempt);

} // namespace troupe::policies::node

#pragma once
#include "policies/api/json.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::oci {

/// Files of the sandbox that its containers see; empty: not mounted.
struct sandbox_files {
  std::string resolv_conf, hostname, shm;
};

/// Whether `path` is `above` or lies below it. Both are absolute and have no trailing slash.
[[nodiscard]] bool is_at_or_above(const std::string& above, const std::string& path);

/// The `mounts` of an OCI runtime configuration: the kernel's file systems, then the sandbox's files and the
/// container's own mounts, parents before children. A mount of the container replaces the kernel's file systems at or
/// below it, and a file of the sandbox at the same path. `cgroup_options` are added to the cgroup mount.
[[nodiscard]] api::json::array spec_mounts(const container_config& container, const sandbox_files& files,
                                           const std::vector<std::string>& cgroup_options = {});

/// The file system options of /sys/fs/cgroup, given the text of /proc/self/mounts; nothing if it is not cgroup v2.
[[nodiscard]] std::optional<std::vector<std::string>> unified_cgroup_options(const std::string& mounts);

/// `rootfsPropagation` that the mounts need.
[[nodiscard]] std::string root_propagation(const std::vector<mount_point>& mounts);

/// Predicts where the OCI runtime mounts each volume. It follows the links of the image and of earlier volumes, so a
/// harmless path can lead to / or /dev. The runtime would then create and open files there as root on the host.
class mount_layout {
public:
  /// Returns the target of a link on the host, or an empty string if the path is not a link.
  using link_reader = std::function<std::string(const std::string& host_path)>;

  struct location {
    std::string path;      ///< In the container, without links
    std::string host_path; ///< Empty on a file system that the runtime creates, such as /proc
  };

  struct mount_plan {
    api::json::array mounts; ///< For the OCI runtime. No destination has a link or lies in a volume.
    /// The bind mounts to create in advance, by the directory of the host that stands for the container's root
    std::map<std::string, api::json::array> trees;
  };

  mount_layout(std::string root, link_reader read_link) : root_(std::move(root)), read_link_(std::move(read_link)) {}

  /// Adds the next entry of the configuration's `mounts`. Fails if an unprivileged container must not have it.
  [[nodiscard]] error_or<> add(const api::json::value& mount);
  /// The path need not exist.
  [[nodiscard]] error_or<location> resolve(std::string_view path) const;
  /// A pod can change the links in a volume after they were checked. So each volume with mount points in it becomes a
  /// tree below `directory`, which the OCI runtime mounts as a whole.
  [[nodiscard]] mount_plan plan(const std::string& directory) const;
  /// Like `plan`, but only Bidirectional volumes with mount points in them need a tree. The OCI runtime's mounts in
  /// them would propagate to the host, where they stay, and where their number doubles with each container.
  [[nodiscard]] mount_plan plan_for_bidirectional(const std::string& directory) const;

private:
  struct placed_mount {
    api::json::object entry; ///< With the resolved destination
    std::string source;      ///< Empty unless it is a volume
    std::size_t outermost;   ///< The index of the outermost volume that contains it, or its own
  };

  /// `needs_tree` receives the entries of a volume and of the volumes in it.
  [[nodiscard]] mount_plan plan_where(const std::string& directory, bool (*needs_tree)(const api::json::array&)) const;
  [[nodiscard]] const placed_mount* mount_above(std::string path) const;
  [[nodiscard]] location child_of(const location& parent, const std::string& name) const;

  std::string root_;
  link_reader read_link_;
  std::vector<placed_mount> mounts_;
  std::map<std::string, std::size_t> visible_; ///< The index of the mount at each visible mount point
};

/// The host's mount that contains the source of a volume mount.
struct source_mount {
  std::string mount_point;
  bool is_shared = false, is_slave = false;
  bool is_in_data_directory = false; ///< The source is a volume that the node manages.
};

/// Fails if the mount's propagation would have no effect.
[[nodiscard]] error_or<> check_mount_propagation(const mount_point& wanted, const source_mount& source);

} // namespace troupe::policies::oci

#pragma once
#include "policies/kubelet/volumes/volume_place.hpp"
#include "policies/text/error.hpp"
#include <functional>

/// How the containers of a pod use its volumes.
namespace troupe::policies::node {

/// Returns the pod without the volumes that no container uses. These are not set up, so their sources need not exist.
[[nodiscard]] api::object_ptr without_unused_volumes(const api::object_ptr& pod);

/// Removes empty and "." components, and resolves "..". The result has no leading or trailing slash.
[[nodiscard]] std::string clean_path(std::string_view path);
/// Fails if a cleaned path cannot be used in a volume whose files the kubelet writes.
[[nodiscard]] error_or<> check_content_path(std::string_view clean);

/// Drops each mount that shows what an enclosing Bidirectional mount already shows at that path. It would propagate to
/// the host, where the number of mounts would double with each start of the container. `real_path` resolves links.
[[nodiscard]] std::vector<oci::mount_point>
without_redundant_mounts(const std::vector<oci::mount_point>& mounts,
                         const std::function<std::string(const std::string&)>& real_path);

struct nested_mount {
  std::size_t outer = 0, inner = 0; ///< Indexes into the container's mounts.
  std::string path;                 ///< Relative to the outer mount.
  bool operator==(const nested_mount&) const = default;
};
/// Returns the mounts directly inside a ConfigMap, Secret, projected or downward API volume. Such a volume is read-only
/// for the runtime, so the kubelet has to create the mount points. It cannot see the image, so this includes the mounts
/// that are nested if /var/run and /var/lock are the usual links into /run.
[[nodiscard]] std::vector<nested_mount> nested_mounts(const std::vector<planned_mount>& mounts);

} // namespace troupe::policies::node

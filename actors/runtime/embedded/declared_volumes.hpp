#pragma once
#include "policies/runtime/interface/config.hpp"
#include <cstdint>
#include <string>
#include <tl/expected.hpp>
#include <vector>

namespace troupe::actors::runtime {

/// The paths that an image declares with VOLUME, for one container.
struct declared_volumes {
  std::vector<std::string> paths;
  std::string root;            ///< The mounted root file system of the container.
  std::string storage;         ///< A directory on disk that is removed with the container.
  std::int64_t first_user = 0; ///< The host's user that is root in the pod.
  std::string mount_points;    ///< A directory that this user can reach; needed only if `first_user` is set.
};

/// Creates a writable directory with a copy of the image's files for each path, and returns the mounts for them.
/// Skips paths at or below one of `pod_mounts`: data that the pod keeps in a volume must not go elsewhere.
[[nodiscard]] tl::expected<std::vector<policies::oci::mount_point>, std::string>
create_declared_volumes(const declared_volumes& volumes, const std::vector<policies::oci::mount_point>& pod_mounts);

} // namespace troupe::actors::runtime

#pragma once
#include "net/owned/directory.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::actors::runtime {

// Files as a pod with users of its own sees them: what belongs to root on the disk belongs to root in the pod. The
// kernel translates at mounts (idmapped mounts, Linux 5.12; below an overlay 5.19). `users` pins the pod's user
// namespace.

/// Whether this kernel and the file system of the directory can do that. `scratch`: a path that is free.
[[nodiscard]] bool can_map_users(const std::string& directory, const std::string& scratch);

/// Lets root of a pod walk to the directory of its container, which OCI runtimes do as that user. Of all others nobody
/// but root of the node sees anything.
[[nodiscard]] error_or<> let_through(const std::string& run, const std::string& containers,
                                     const std::string& container, std::int64_t first_user);

struct mapped_root {
  std::vector<std::string> layers; ///< of the image, the uppermost first
  std::string upper, work;         ///< of the writable layer
  std::string root;                ///< where it is mounted
  std::string scratch;             ///< a path that is free
  std::string users;
  std::int64_t first_user = 0;
};
[[nodiscard]] error_or<> mount_mapped_root(const mapped_root& r);

/// Mounts what the container is to see below `directory`, and names it in the list instead.
[[nodiscard]] error_or<> map_mounts(std::vector<policies::oci::mount_point>& mounts, const std::string& directory,
                                    const std::string& users);

} // namespace troupe::actors::runtime

#pragma once
#include "policies/runtime/interface/config.hpp"

namespace troupe::policies::oci {

/// The host's mount that contains the source of a volume mount.
struct source_mount {
  std::string mount_point;
  bool is_shared = false, is_slave = false;
  bool is_in_data_directory = false; ///< The source is a volume that the node manages.
};

/// Returns why the mount's propagation would have no effect, or an empty string.
[[nodiscard]] std::string propagation_error(const mount_point& wanted, const source_mount& source);

} // namespace troupe::policies::oci

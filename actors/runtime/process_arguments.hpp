#pragma once
#include "policies/runtime/interface/config.hpp"
#include <utility>

namespace troupe::actors::runtime {

/// Frees the environment and the command line, which can take megabytes. Once the container has been created, the OCI
/// or CRI runtime has its own copy.
inline void drop_process_arguments(policies::oci::container_config& config) {
  std::exchange(config.env, {});
  std::exchange(config.command, {});
  std::exchange(config.args, {});
}

} // namespace troupe::actors::runtime

#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/supervisor/supervisor.hpp"

namespace troupe::actors::cluster {

struct placement_config {
  cluster_config started_with;
  /// Returns the children for the components that can start and stop while the process runs.
  std::function<std::vector<supervisor::child_spec>(const cluster_config&)> children;
  /// Called once if the node records ask for a change that needs a new process. May be null.
  std::function<void(const node_list&)> restart;
};

/// Spawns the `placement_actor` of this host. It follows the node records and keeps the components in step with them.
[[nodiscard]] any_actor spawn_placement(caf::local_actor& parent, const directory::directory_actor& directory,
                                        const placement_config& config);

} // namespace troupe::actors::cluster

namespace troupe::actors::roles {
/// The supervisor whose children the placement actor chooses.
inline const typed_role<caf::actor> component_supervisor{"components"};
} // namespace troupe::actors::roles

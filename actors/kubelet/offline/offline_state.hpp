#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/kubelet/offline/state_disk.hpp"
#include <functional>
#include <vector>

namespace troupe::actors::kubelet {

/// Sends a subscriber the saved pod checkpoints once, as an informer update. `write_atom` saves a checkpoint.
using checkpoint_store_actor = publisher_actor::extend<caf::reacts_to<write_atom, object_handle>>;

struct offline_parts {
  std::shared_ptr<state_disk> disk = nullptr; ///< If null, nothing is saved or restored.
  std::function<void()> restored = nullptr;   ///< Called when the host starts to use the saved state. May be null.
};

struct offline_config {
  offline_parts parts;
  std::string owner; ///< Identifies the cluster and the node. A file of another owner is ignored.
  std::string node_name;
  std::vector<api::group_resource> types;
  caf::timespan write_delay = std::chrono::seconds(1);
  caf::timespan retry_delay = std::chrono::seconds(5); ///< After a failed write
  caf::timespan erase_delay = std::chrono::minutes(5); ///< How long an obsolete Secret may stay in the file
  /// How long the host waits for live objects after its start, without and with a link to an API server.
  caf::timespan restore_delay = std::chrono::seconds(2), linked_restore_delay = std::chrono::seconds(10);
  std::shared_ptr<memory_budget> budget = nullptr; ///< `offline_state` sets it.
};

/// Returns the actor that saves the objects of the local informers. If they cannot list after a start, it gives them
/// the saved objects instead. Only node-level components may follow those informers.
[[nodiscard]] supervisor::child_spec offline_state(const environment_ptr& env,
                                                   const directory::directory_actor& directory, offline_config config);

/// Returns a child that deletes the saved state and exits. A host that no longer updates its state must not keep it.
[[nodiscard]] supervisor::child_spec discard_offline_state(std::shared_ptr<state_disk> disk);

} // namespace troupe::actors::kubelet

namespace troupe::actors::roles {
inline const typed_role<kubelet::checkpoint_store_actor> checkpoint_store{"offline_state"};
} // namespace troupe::actors::roles

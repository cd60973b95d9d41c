#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/fitness.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/node/volume_agent.hpp"
#include "actors/kubelet/device_plugins.hpp"
#include "actors/kubelet/pod/protocol.hpp"
#include "actors/runtime/interface/interface.hpp"

namespace troupe::actors::kubelet {

using allocate_atom = caf::atom_constant<caf::atom("allocate")>;
using pressure_atom = caf::atom_constant<caf::atom("pressure")>;
using host_shutdown_atom = caf::atom_constant<caf::atom("host_down")>;

/// The messages from a pod to its kubelet. API calls are passed on, and fail with `unavailable` without an API server.
using pod_parent_actor = apiserver::apiserver_actor::extend<
    /// Saves the pod's checkpoint.
    caf::reacts_to<write_atom, object_handle>,
    /// Allocates devices for a pod that starts.
    caf::reacts_to<allocate_atom, object_handle>,
    /// Returns the reason and message why a resize must wait. Both are empty if the pod fits.
    caf::replies_to<runtime::resize_atom, object_handle>::with<std::string, std::string>>;

/// The messages from the eviction manager and the shutdown manager to their kubelet.
using pod_control_actor = caf::typed_actor<
    /// Returns the active pods that the kubelet knows so far.
    caf::replies_to<list_atom>::with<shared<pod_list>>,
    /// Reports a change of node pressure.
    caf::reacts_to<pressure_atom, policies::node::node_pressure>,
    /// Evicts the pod with this UID, with a message for its status.
    caf::reacts_to<evict_atom, std::string, std::string>,
    /// Reports whether the host is shutting down.
    caf::reacts_to<host_shutdown_atom, bool>,
    /// Stops the pod with this UID within a number of seconds.
    caf::reacts_to<shutdown_atom, std::string, std::int64_t>>;

class pod_control_client : public basic_client<pod_control_actor> {
public:
  using basic_client::basic_client;
  auto active_pods() const { return request(list_atom::value); }
};

/// All messages that a kubelet accepts from its own process.
using kubelet_inside = kubelet_actor::extend_with<pod_parent_actor, pod_control_actor, volume_agent_actor>::extend<
    /// From the pods informer, and the saved checkpoints from `offline_state`.
    caf::reacts_to<changed_atom, shared<informer::update>>,
    /// From the runtime.
    caf::reacts_to<event_atom, shared<runtime::container_event>>,
    /// From its manifests: the static pods of the node, and whether every manifest could be read.
    caf::reacts_to<load_atom, shared<pod_list>, bool>,
    /// From the pod resources API.
    reads_active_pods,
    /// The host's impairments have changed.
    caf::reacts_to<fitness_changed_atom>,
    /// From the device manager.
    caf::reacts_to<device_capacity_atom, policies::node::device_amounts>>;

} // namespace troupe::actors::kubelet

namespace troupe::actors::roles {
/// The same role as `kubelet_of`, for a node that runs in this process.
inline auto local_kubelet(std::string_view node) {
  return typed_role<kubelet::kubelet_inside>(kubelet_of(node).name());
}
} // namespace troupe::actors::roles

#pragma once
#include "actors/framework/streams/interface.hpp"
#include "actors/kubelet/device_plugins.hpp"
#include "actors/kubelet/sources.hpp"
#include "actors/runtime/interface/interface.hpp"

namespace troupe::actors::kubelet {

using pod_updated_atom = caf::atom_constant<caf::atom("updated")>;
using pod_deleted_atom = caf::atom_constant<caf::atom("deleted")>;
using evict_atom = caf::atom_constant<caf::atom("evict")>;
using preempt_atom = caf::atom_constant<caf::atom("preempt")>;
using shutdown_atom = caf::atom_constant<caf::atom("shutdown")>;
using renew_tokens_atom = caf::atom_constant<caf::atom("new_tokens")>;

/// Owns one pod from its sandbox to its removal, and exits when nothing of the pod is left on the node or in the API.
/// Messages come from its kubelet unless noted. `pod_parent_actor` lists those in the other direction.
using pod_actor = caf::typed_actor<
    /// The Pod has changed. A version that is older than the known one is ignored.
    caf::reacts_to<pod_updated_atom, object_handle>,
    /// The Pod no longer exists in the API. Its containers stop without their full grace period.
    caf::reacts_to<pod_deleted_atom>,
    /// Fails the pod because of node pressure, with this message in its status.
    caf::reacts_to<evict_atom, std::string>,
    /// Fails the pod because a critical pod needs its resources.
    caf::reacts_to<preempt_atom>,
    /// Fails the pod because the host shuts down. Its containers have at most this many seconds to stop.
    caf::reacts_to<shutdown_atom, std::int64_t>,
    /// Replaces the pod's ServiceAccount tokens, because the signing keys have changed.
    caf::reacts_to<renew_tokens_atom>,
    /// The runtime has reported a change of a container or of the sandbox.
    caf::reacts_to<event_atom, shared<runtime::container_event>>,
    /// Opens a session, such as exec or logs. Takes the client's end, and returns the runtime's end.
    caf::replies_to<open_atom, shared<streams::request>, caf::actor>::with<caf::actor>,
    /// From `sources_actor`: a ConfigMap, Secret, PVC or PersistentVolume that the pod uses has changed.
    caf::reacts_to<source_changed_atom>,
    /// From the device manager and `resource_claims_actor`: the health of the pod's devices.
    caf::reacts_to<device_health_atom, shared<device_health>>,
    /// From an informer: all ClusterTrustBundles. Only a pod that mounts one is subscribed.
    caf::reacts_to<changed_atom, shared<informer::update>>>;

} // namespace troupe::actors::kubelet

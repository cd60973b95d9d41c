#pragma once
#include "actors/kubelet/device_plugins.hpp"
#include "policies/api/object_table.hpp"

namespace troupe::actors::kubelet {

/// Has the ResourceClaims of a node's pods prepared by their drivers. Errors are `runtime_failed` with a text for the
/// user; everything may be repeated.
using resource_claims_actor = caf::typed_actor<
    /// With an empty name, before a sandbox is made: prepares all claims of the pod. With that of a container: what it
    /// gets of them.
    caf::replies_to<start_atom, object_handle, std::string>::with<shared<device_grant>>,
    /// The subscriber gets `device_health_atom` for the pod, now and after each change.
    caf::reacts_to<watch_atom, object_handle, caf::actor>,
    /// Nothing runs any more of the pod with this uid. Answered when the claims that no other pod has are unprepared.
    caf::reacts_to<remove_atom, std::string>,
    /// From a kubelet that starts, with the uids of its pods: others have gone meanwhile.
    caf::reacts_to<list_atom, std::vector<std::string>>>;

/// Sends the uids, unless `to` is null.
void tell_pods_of_node(const resource_claims_actor& to, const api::object_table& pods);

} // namespace troupe::actors::kubelet

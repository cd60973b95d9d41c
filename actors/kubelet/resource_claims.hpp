#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/device_plugins.hpp"
#include "policies/api/object_table.hpp"

namespace troupe::actors::kubelet {

/// Has the ResourceClaims of a node's pods prepared by their drivers. Errors are `runtime_failed` with a text for the
/// user; everything may be repeated.
using resource_claims_actor = caf::typed_actor<
    /// With an empty name, before a sandbox is made: prepares all claims of the pod. With that of a container: what it
    /// gets of them.
    caf::replies_to<start_atom, object_handle, std::string>::with<shared<device_grant>>,
    /// Nothing runs any more of the pod with this uid. Answered when the claims that no other pod has are unprepared.
    caf::reacts_to<remove_atom, std::string>,
    /// From a kubelet that starts, with the uids of its pods: others have gone meanwhile.
    caf::reacts_to<list_atom, std::vector<std::string>>>;

/// How far a pod is with giving its claims back.
enum class claims_return : std::uint8_t { not_begun, under_way, done };

/// Sends the uids, unless `to` is null.
void tell_pods_of_node(const resource_claims_actor& to, const api::object_table& pods);

struct pod_state;
/// Has the drivers prepare the pod's claims. Throws `sandbox_failure`.
task<> prepare_resource_claims(pod_state& pod);
/// True if the pod has no claims on this node any more. Else it gives them back once nothing of it runs, and is synced
/// then: the API must not learn of its end before, as others get its devices from then on.
[[nodiscard]] bool returned_resource_claims(pod_state& pod);

} // namespace troupe::actors::kubelet

#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/kubelet/pod_list.hpp"
#include "policies/api/object_table.hpp"
#include "policies/kubelet/node/node_object.hpp"
#include "policies/runtime/interface/config.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>
#include <string>
#include <utility>
#include <vector>

namespace troupe::actors::kubelet {

/// What a container gets with its devices.
struct device_grant {
  std::vector<std::pair<std::string, std::string>> env;
  std::vector<policies::oci::mount_point> mounts;
  std::vector<policies::oci::device> devices;
  std::map<std::string, std::string> annotations;
  std::vector<std::string> cdi_devices;
};

struct device_health {
  std::map<std::string, api::json::array> containers; ///< The `allocatedResourcesStatus`, by container name
};

using synced_pods_atom = caf::atom_constant<caf::atom("syncedpods")>;
using device_capacity_atom = caf::atom_constant<caf::atom("capacity")>;
using device_health_atom = caf::atom_constant<caf::atom("dev_health")>;
using watch_health_atom = caf::atom_constant<caf::atom("sub_health")>;

/// The kubelet lists the pods that have not ended. It fails with `unavailable` until it knows all of them.
using reads_active_pods = caf::replies_to<synced_pods_atom>::with<shared<pod_list>>;

/// Gives the devices of a node to its pods. Errors are `runtime_failed` with a text for the user.
using devices_actor = caf::typed_actor<
    /// The subscriber gets (device_capacity_atom, node::device_amounts) now and after each change.
    caf::reacts_to<watch_atom, caf::actor>,
    /// The subscriber gets `device_health_atom` for the pod with this UID, now and after each change.
    caf::reacts_to<watch_health_atom, std::string, caf::actor>,
    /// Gives a pod what its containers ask for, once for its life; what nobody here offers is not looked at. With the
    /// uids of the pods that have not ended: the devices of others are free. The last argument lists the pods that were
    /// already running when the kubelet started.
    caf::reacts_to<make_atom, object_handle, std::vector<std::string>, shared<pod_list>>,
    /// Before each start of a container, by the pod's uid and its name: what it gets.
    caf::replies_to<start_atom, std::string, std::string>::with<shared<device_grant>>>;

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

// Only sent inside of a process.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::policies::node::device_amounts)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::device_grant)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::device_grant>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::device_health>)

#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/kubelet/pod_list.hpp"
#include <caf/typed_actor.hpp>

namespace troupe::actors::kubelet {

struct observed_status {
  api::object_ptr pod;
  api::json::object status;
};

/// Serves the kubelet's Pods API, from which node agents read the node's pods without an API server.
using pods_api_actor = caf::typed_actor<
    /// From the kubelet: all its pods, including finished ones. Calls fail until the first list arrives.
    caf::reacts_to<list_atom, shared<pod_list>>,
    /// From a pod.
    caf::reacts_to<status_atom, shared<observed_status>>>;

/// `home` is the directory of the socket.
[[nodiscard]] pods_api_actor spawn_pods_api(caf::actor_system& system, const std::string& home);

} // namespace troupe::actors::kubelet

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::observed_status>)

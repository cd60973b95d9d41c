#pragma once
#include "actors/apiserver/node_api/node_api.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "actors/framework/types/interface.hpp"

/// Stand-ins for actors that a node must not reach directly.
namespace troupe::actors::node_api {

/// Passes on the requests that the granted components may send to a kubelet. No component may open a session.
[[nodiscard]] caf::actor spawn_kubelet_relay(caf::local_actor& parent, const kubelet::kubelet_actor& target,
                                             const granted_components& granted, const node_api_config& config);

/// Does nothing. It is offered as long as another node's process is linked.
[[nodiscard]] caf::actor spawn_presence_relay(caf::local_actor& parent);

/// Provides `type_set_role` for one set of types. The set travels as a string, because a node could send a wire type to
/// any actor that has written to it.
[[nodiscard]] caf::actor spawn_type_snapshot(caf::local_actor& parent, const types::type_set& types);

} // namespace troupe::actors::node_api

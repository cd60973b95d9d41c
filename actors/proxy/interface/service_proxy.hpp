#pragma once
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/directory/role.hpp"

namespace troupe::actors::proxy {

using service_proxy_actor = caf::typed_actor<
    /// Sets the hosts of the cluster, so that no Service captures the traffic between them.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// Sets the local port that receives DNS queries, or 0 for none.
    caf::reacts_to<open_atom, std::uint16_t>>;

} // namespace troupe::actors::proxy

namespace troupe::actors::roles {
inline const typed_role<proxy::service_proxy_actor> service_proxy{"service_proxy"};
} // namespace troupe::actors::roles

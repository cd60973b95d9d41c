#pragma once
#include "actors/framework/base/message.hpp"
#include "actors/framework/directory/role.hpp"
#include "policies/framework/node_record.hpp"
#include <caf/atom.hpp>
#include <vector>

namespace troupe::actors {

/// All nodes of the cluster, as the records in the store say.
using node_list = std::vector<policies::cluster::node_record>;
/// Tags them: `(nodes_atom, shared<node_list>)`. The text is that of wire format 1.
using nodes_atom = caf::atom_constant<caf::atom("roster")>;

} // namespace troupe::actors

namespace troupe::policies::cluster {

template <class Inspector> typename Inspector::result_type inspect(Inspector& f, node_record& x) {
  return f(caf::meta::type_name("node_record"), x.id, x.name, x.control_plane, x.worker, x.address, x.link_port,
           x.api_port, x.pod_cidr, x.version, x.joined, x.removed);
}

} // namespace troupe::policies::cluster

namespace troupe::actors::roles {
/// Publishes `(nodes_atom, shared<node_list>)`.
inline const typed_role<publisher_actor> membership{"membership"};
/// Has a provider while this host has a link to that node. The provider accepts no messages.
inline auto presence(std::uint64_t node) { return typed_role<caf::actor>("node/" + std::to_string(node)); }
} // namespace troupe::actors::roles

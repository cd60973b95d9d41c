#pragma once
#include "policies/framework/components.hpp"
#include "policies/framework/identity.hpp"
#include <optional>
#include <string_view>

/// Which roles of the directory cross a link between two nodes. A role that may not cross is not told to the peer, and
/// its actor's id is not let through.
namespace troupe::policies::cluster {

/// True if the node `self` may tell `peer` about its own player of the role. What workers get beyond this is made for
/// each of them alone (actors/apiserver/node_api).
[[nodiscard]] bool may_reach(const node_identity& self, const node_identity& peer, std::string_view role);
/// True if a node may also offer the role to a peer with these components. The peer's release must know placement.
[[nodiscard]] bool is_needed_by(component_set peer, std::string_view role);
/// Returns the component that a node must be assigned to offer the role, if there is one.
[[nodiscard]] std::optional<component> component_providing(std::string_view role);
/// True if `peer` may play the role for this node.
[[nodiscard]] bool may_offer(const node_identity& peer, std::string_view role);
/// Which side dials first: workers to control-plane nodes, and among these the higher id to the lower. Two workers
/// have none.
[[nodiscard]] bool dials(const node_identity& self, const node_identity& peer);

} // namespace troupe::policies::cluster

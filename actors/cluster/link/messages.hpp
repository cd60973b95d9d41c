#pragma once
#include "actors/cluster/interface/links.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/directory/role.hpp"
#include "net/link/endpoint.hpp"
#include <caf/actor.hpp>
#include <caf/typed_actor.hpp>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::actors::link {

using hello_atom = caf::atom_constant<caf::atom("hello")>;
using met_atom = caf::atom_constant<caf::atom("met")>;
using peer_nodes_atom = caf::atom_constant<caf::atom("peer_nodes")>;
using peer_offer_atom = caf::atom_constant<caf::atom("peer_offer")>;
using sends_notices_atom = caf::atom_constant<caf::atom("has_notice")>;
using api_offer_atom = caf::atom_constant<caf::atom("api_offer")>;
using lan_hint_atom = caf::atom_constant<caf::atom("lan_hint")>;
using dial_error_atom = caf::atom_constant<caf::atom("dial_error")>;

/// Holds the links of a process to other nodes: who is there, whom to dial, and what each may see. Directory: it offers
/// "node/<own id>" to others, so that everybody can watch the life of this process, and puts what they offer into the
/// own directory. Never reachable from outside; what peers talk to are gateways.
using links_actor = caf::typed_actor<
    /// The nodes have changed: dials who is new, drops who was removed after a while.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// From a gateway: the nodes as a control-plane peer knows them.
    caf::reacts_to<peer_nodes_atom, shared<node_list>>,
    /// Subscribes an actor to `(nodes_atom, shared<node_list>)`, with the newest placements that any peer has reported.
    caf::reacts_to<watch_atom, caf::actor>,
    /// From the node API of this link: offers a role to the peer, or withdraws it.
    caf::reacts_to<api_offer_atom, std::uint64_t, std::string, caf::strong_actor_ptr>,
    /// From a gateway: the peer offers a role that counts only while it is assigned the component.
    caf::reacts_to<peer_offer_atom, std::uint64_t, std::string, caf::strong_actor_ptr>,
    /// From a gateway: the release of the peer on this link sends fitness notices.
    caf::reacts_to<sends_notices_atom, std::uint64_t>,
    /// For each node that is known and not this one.
    caf::replies_to<status_atom>::with<std::vector<link_view>>,
    /// From the endpoint: a connection, and the node that was dialed (0: it came from outside).
    caf::reacts_to<open_atom, net::link::channel_ptr, std::uint64_t>,
    /// From the endpoint: dialing that node failed.
    caf::reacts_to<dial_error_atom, std::string, std::uint64_t>,
    /// From the LAN: an unauthenticated datagram that may announce the address of a member.
    caf::reacts_to<lan_hint_atom, std::string>,
    /// From a gateway: the peer's gateway has said hello on this link.
    caf::reacts_to<met_atom, std::uint64_t, caf::actor>,
    /// From the endpoint: this link is closed.
    caf::reacts_to<close_atom, std::uint64_t>,
    /// From the directory: this process plays a role, or no longer.
    caf::reacts_to<offer_atom, std::string, caf::strong_actor_ptr>>;

} // namespace troupe::actors::link

// These never leave the process.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::net::link::channel_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::net::link::credential)

namespace troupe::actors::roles {
/// Publishes `(nodes_atom, shared<node_list>)` with the nodes that this host has saved or is saving.
/// The links actor has this role. Without a store or an API server, it also provides "membership".
inline const typed_role<publisher_actor> saved_roster{"roster"};
} // namespace troupe::actors::roles

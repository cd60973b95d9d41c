#pragma once
#include "actors/framework/health/notices.hpp"
#include "policies/framework/identity.hpp"
#include <caf/fwd.hpp>

namespace troupe::actors::link {

/// How a peer sends its notices, and therefore how it expects to receive them.
enum class notice_format : std::uint8_t { messages, roles };

/// The two ends of one link.
struct notice_route {
  caf::actor gateway, peer_gateway;
  notice_format format = notice_format::messages;
};

using notice_exchange_actor = health::notice_publisher::extend<
    /// From a gateway that has learned its peer's format: starts sending this host's notices to that peer.
    caf::reacts_to<open_atom, notice_route>,
    /// From that gateway: a change that its peer may publish. The peer's notices end when the gateway exits.
    caf::reacts_to<health::notice_atom, health::notice_change>>;

/// Spawns the actor that sends this host's notices to all peers, and all hosts' notices to local subscribers.
/// `presence` provides the roles for older peers, because every peer may address it already.
[[nodiscard]] notice_exchange_actor spawn_notice_exchange(caf::local_actor& parent,
                                                          const policies::cluster::node_identity& own,
                                                          const caf::actor& presence);

} // namespace troupe::actors::link

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::link::notice_route)

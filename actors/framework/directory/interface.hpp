#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/directory/role.hpp"
#include <caf/actor.hpp>
#include <caf/typed_actor.hpp>
#include <cstdint>
#include <string>

namespace troupe::actors::directory {

using rank_atom = caf::atom_constant<caf::atom("rank")>;
using watch_own_atom = caf::atom_constant<caf::atom("watch_own")>;

/// Who plays which role. Roles are paths: "store/0", "apiserver", "watch_cache/deployments.apps", "informer/pods",
/// "kubelet/<node>", "scheduler". A role may have a player of this process and players of other nodes; the own one goes
/// first, else one of the others is taken and kept until it is gone or another node has a better rank.
using directory_actor = caf::typed_actor<
  /// Offers `player` of this process for `role`, replacing an earlier one. The directory monitors it and forgets it
  /// when it dies.
  caf::reacts_to<offer_atom, std::string, caf::strong_actor_ptr>,
  /// The same for a player of another node, told by its id; null takes the offer back.
  caf::reacts_to<offer_atom, std::string, caf::strong_actor_ptr, std::uint64_t>,
  /// Offers to make players of this process: `maker` gets (lookup_atom, role) for each role with that beginning that
  /// somebody asks for while the process does not play it. Once for a role: the maker keeps its players alive.
  caf::reacts_to<make_atom, std::string, caf::actor>,
  /// Sets the rank of a node, which is 0 by default. Providers on nodes with a lower rank are preferred.
  caf::reacts_to<rank_atom, std::uint64_t, std::uint32_t>,
  /// The node is gone, with all that it offered.
  caf::reacts_to<remove_atom, std::uint64_t>,
  /// The player, at once if it is known, else when it is offered; fails with `unavailable` after five seconds.
  caf::replies_to<lookup_atom, std::string>::with<caf::strong_actor_ptr>,
  /// Responds at once with the provider, or with null.
  caf::replies_to<status_atom, std::string>::with<caf::strong_actor_ptr>,
  /// Sends `subscriber` (peer_atom, role, player) now and at each change; a null player means that it is gone.
  /// Actors use this through `dependencies`.
  caf::reacts_to<watch_atom, std::string, caf::actor>,
  /// Sends `subscriber` (offer_atom, role, player) for each role that this process plays, now and at each change.
  caf::reacts_to<watch_own_atom, caf::actor>>;

} // namespace troupe::actors::directory

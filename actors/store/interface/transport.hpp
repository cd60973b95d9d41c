#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/store/interface/peer.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <map>

namespace troupe::actors::store {

/// Carries a member's messages to the others, which it finds by their directory roles (`store_member`), and tells the
/// member who can be reached.
using transport_actor = peer_actor::extend<
  /// From the member: also report this peer, to which it has sent nothing yet.
  caf::reacts_to<lookup_atom, std::uint64_t>,
  /// From the member: whom to tell.
  caf::reacts_to<open_atom, peer_listener_actor>>;

struct transport_state {
  static inline const char* name = "store_transport";
  using self_pointer = stateful<transport_state, transport_actor::base>*;
  explicit transport_state(self_pointer s) : self(s) {}

  void carry(const shared<storage::raft::envelope>& message);
  void member(const peer_listener_actor& who);
  void watch_member(std::uint64_t id);

  self_pointer self;
  directory::directory_actor directory;
  std::uint32_t shard = 0;
  weak_handle<peer_listener_actor> own;         ///< weak: the member holds this actor
  std::map<std::uint64_t, member_actor> others; ///< null: watched, but not there now
};

/// `transport(self, directory, shard)`. Spawned before its member, for the whole life of the process.
transport_actor::behavior_type transport(transport_state::self_pointer self, directory::directory_actor directory,
                                         std::uint32_t shard);

} // namespace troupe::actors::store

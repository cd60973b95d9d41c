#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/store/interface/messages.hpp"
#include "storage/raft/messages.hpp"
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>
#include <cstdint>
#include <string>

namespace troupe::actors::store {

/// How members of a shard talk. A shard sends to the members that its transport has told it of, by `channels` where one
/// leads there, and leaves the rest to the transport; loss, doubles and disorder are harmless.
using peer_actor = caf::typed_actor<caf::reacts_to<peer_atom, shared<storage::raft::envelope>>>;

using forward_atom = caf::atom_constant<caf::atom("forward")>;

/// A part of a leader's state for a member that its log can't bring up to date (docs/reference/formats/storage.md).
struct snapshot_piece {
  std::uint64_t stream = 0;  ///< the leader's choice; a new one starts over
  std::uint64_t from = 0, term = 0;
  std::uint32_t number = 0;  ///< counted from 0
  bool last = false;
  std::string meta;          ///< of the first: the encoded raft::snapshot_meta
  std::string chunk;         ///< one chunk of storage/snapshot, with its checksum
};
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, snapshot_piece& x) {
  return f(caf::meta::type_name("snapshot_piece"), x.stream, x.from, x.term, x.number, x.last, x.meta, x.chunk);
}

using can_renew_atom = caf::atom_constant<caf::atom("can_renew")>;
using renew_atom = caf::atom_constant<caf::atom("renew")>;

/// A new version of a Lease that stays in memory (actors/store/member/renewals.cpp).
struct lease_renewal {
  std::uint64_t term = 0;
  mvcc::revision window = 0; ///< The revision that opened the window
  mvcc::revision revision = 0;
  std::string key, value;
};
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, lease_renewal& x) {
  return f(caf::meta::type_name("lease_renewal"), x.term, x.window, x.revision, x.key, x.value);
}

/// What a member is for the other members. Directory role: `roles::store_member`.
using member_actor = peer_actor::extend<
  /// From a follower: as `write_atom` and `call_atom` of the store, but never passed on again.
  caf::replies_to<forward_atom, shared<mvcc::txn_request>>::with<shared<mvcc::txn_response>>,
  caf::replies_to<forward_atom, shared<command_request>>::with<shared<command_response>>,
  /// From the leader: succeeds if the member accepts renewals. An older release would close the link for one.
  caf::replies_to<can_renew_atom>::with<bool>,
  /// From the leader: returns false if the member has missed a renewal, or if its disk is slow.
  caf::replies_to<renew_atom, shared<lease_renewal>>::with<bool>,
  /// From the leader. Answers the number of the piece that is wanted next, which may be one that was sent before.
  caf::replies_to<data_atom, shared<snapshot_piece>>::with<std::uint32_t>>;

/// Told to a shard by its transport: where that member can be reached; null when it is gone.
using peer_listener_actor = caf::typed_actor<caf::reacts_to<peer_atom, std::uint64_t, member_actor>>;

/// A short way between members of the store in different processes, past CAF's network layer: a write waits for two
/// messages between hosts, and CAF's way costs two changes of threads at either end. Thread safe.
class channels {
public:
  virtual ~channels() = default;
  /// From now on messages of other processes may reach this member, until it ends.
  virtual void open(const member_actor& member) = 0;
  /// False: no channel leads there, and the message has to take the usual way. It may get lost on either. One that may
  /// wait goes with the next, or a few milliseconds later.
  [[nodiscard]] virtual bool carry(const member_actor& to, const storage::raft::envelope& message, bool may_wait) = 0;
};

} // namespace troupe::actors::store

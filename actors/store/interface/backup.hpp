#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/store/interface/messages.hpp"
#include <caf/actor.hpp>
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::actors::store {

/// Reads all of one shard at one revision, for a client on any host. It stops after the last piece or with its client.
/// It stops with an error if its member stops or must install a snapshot.
using backup_reader_actor = caf::typed_actor<
    /// Takes a view of what the member has applied. The response has the revision and the leases.
    caf::replies_to<open_atom>::with<shared<command_response>>,
    /// Returns the next keys, about 256 KiB of them. `more` is false in the last piece.
    caf::replies_to<read_atom>::with<shared<mvcc::range_response>>>;

/// A member, as a backup sees it. Starts a `backup_reader_actor` with the sender as its client.
using backup_source_actor = caf::typed_actor<caf::replies_to<load_atom>::with<caf::actor>>;

} // namespace troupe::actors::store

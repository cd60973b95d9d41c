#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/store/interface/client.hpp"
#include "policies/store/interface/volatile_group.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

/// Between a member of a shard and those of its process who look after it.
namespace troupe::actors::store {

using bound_atom = caf::atom_constant<caf::atom("bound")>;
using ballot_atom = caf::atom_constant<caf::atom("ballot")>;
using member_atom = caf::atom_constant<caf::atom("member")>;

/// What a member understands besides the messages of clients and other members.
using upkeep_actor = caf::typed_actor<
  /// It may hand out revisions up to this one.
  caf::reacts_to<bound_atom, mvcc::revision>,
  /// As `call_atom` of the store, but only if this member leads in that term; else `not_leader`.
  caf::replies_to<call_atom, std::uint64_t, shared<command_request>>::with<shared<command_response>>>;

using own_member_actor = store_actor::extend_with<upkeep_actor>;

/// Who knows the members of volatile shards (policies/store/interface/volatile_group.hpp).
using ballots_actor = caf::typed_actor<
  /// The members that a shard may have now.
  caf::replies_to<member_atom, std::uint32_t>::with<std::vector<std::uint64_t>>,
  /// Notes what a leader tells of the voters. Only after the answer may it change them.
  caf::replies_to<ballot_atom, std::uint32_t, policies::cluster::ballot>::with<bool>>;

} // namespace troupe::actors::store

namespace troupe::actors::roles {
/// The same role as `store_member`, for a member that runs in this process.
inline auto own_store_member(std::uint32_t shard, std::uint64_t id) {
  return typed_role<store::own_member_actor>(store_member(shard, id).name());
}
} // namespace troupe::actors::roles

// Never leaves the process.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::policies::cluster::ballot)

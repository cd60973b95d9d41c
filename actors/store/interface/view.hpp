#pragma once
#include "actors/framework/base/atoms.hpp"
#include "storage/engine/engine.hpp"
#include "storage/mvcc/types.hpp"
#include <atomic>
#include <caf/error.hpp>
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>
#include <memory>

namespace troupe::actors::store {

/// What a member and those who look at its state share.
struct viewing {
  std::atomic<int> open{0};          ///< views that somebody holds
  std::atomic<bool> recalled{false}; ///< the member must replace its state, and waits for them to let go
};
/// All that a member has at one revision. It stays as it is while others write, and costs them nothing but the space of
/// what they replace.
struct shard_view {
  storage::mvcc::revision revision = 0;
  std::shared_ptr<const storage::engine::view> state;
  std::shared_ptr<const viewing> group;
};

/// The encoding has the shard's entire state. The receiver holds a copy in memory, which the member cannot recall.
caf::error inspect(caf::serializer& sink, shard_view& view);
caf::error inspect(caf::deserializer& source, shard_view& view);

/// A member of this process, as who reads all of it beside its work sees it.
using viewable_actor = caf::typed_actor<
  /// What is applied here now; who wants no less than was acknowledged asks by `read_atom` first. Never waits.
  caf::replies_to<state_atom>::with<shard_view>>;

} // namespace troupe::actors::store

#pragma once
#include "storage/mvcc/types.hpp"

namespace troupe::actors::store {

/// A type's revisions in its new shard start at least this far above its fence in the old one. The old shard reports
/// no higher revision to the type's watches, so a client that resumes from a reported revision misses no change.
inline constexpr storage::mvcc::revision move_margin = 16384;

} // namespace troupe::actors::store

#pragma once
#include "policies/text/error.hpp"
#include <cstdint>

// A Kubernetes client knows only a number, so a restored or recovered store must not serve the revisions of any history
// that it replaces. A store serves only its most recent revisions. It responds with 410 to older ones, and to a watch
// of one that it has not reached. It is therefore enough to start far away from all other histories:
// - The start is above every revision that this host knows of.
// - It grows with the clock faster than a store can write, which orders restores on hosts that know nothing of each
//   other.
// - A random offset separates them if their clocks are wrong or equal. Revisions can then decrease, but the offset has
//   at least 60 million values, so a client's revision is rarely among those that the store serves.
namespace troupe::policies::cluster {

/// Clients that read numbers as doubles can represent all revisions below this one.
inline constexpr std::int64_t revision_limit = std::int64_t{1} << 53;

struct fork_facts {
  std::int64_t newest_revision = 0;  ///< Of the data that the new history starts with
  std::int64_t previous_restore = 0; ///< The first revision of the last restore on this host, or 0
  std::int64_t now_seconds = 0;      ///< Unix time, which may be wrong
  std::uint32_t random = 0;
};

/// Returns the revision at which a restored or recovered store starts. Fails if it would be close to `revision_limit`.
[[nodiscard]] error_or<std::int64_t> first_revision_after(const fork_facts& facts);

} // namespace troupe::policies::cluster

#include "policies/diagnostics/chaos/known_bugs.hpp"
#include <fmt/format.h>

namespace troupe::policies::chaos {

std::optional<violation> check_accepted_clone(std::string_view worker, const clone_revisions& revisions) {
  const auto& [seen, reported, skipped] = revisions;
  if (reported - skipped >= seen) return std::nullopt;
  violation found{fmt::format("{} had seen revision {}, but follows an old copy of its server at revision {}, which "
                              "has skipped {} revisions",
                              worker, seen, reported, skipped)};
  if (reported >= seen) found.bug = known_bug::worker_follows_stale_clone;
  return found;
}

} // namespace troupe::policies::chaos

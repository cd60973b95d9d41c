#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

/// Whether the store can decide anything, and what to do if it can't or soon might not.
namespace troupe::policies::cluster {

/// A voter as one process sees it.
struct seen_voter {
  std::string name;
  std::int64_t away_since = 0; ///< Unix seconds; 0: it can be reached
};

struct quorum {
  std::size_t voters = 0, needed = 0, present = 0;
  std::vector<seen_voter> away;
  std::string advice; ///< a sentence or two for people; empty if nobody is away
  [[nodiscard]] bool lost() const noexcept { return present < needed; }
};

/// `own` is the name of the node that sees them.
[[nodiscard]] quorum count_quorum(const std::vector<seen_voter>& voters, const std::string& own);

} // namespace troupe::policies::cluster

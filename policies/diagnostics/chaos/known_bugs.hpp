#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::policies::chaos {

/// A bug of Troupe that the simulation finds and that is not fixed yet. A scenario may tolerate it.
enum class known_bug : std::uint8_t {
  /// A worker accepts an old copy of its server, because the copy has skipped the revisions of a renewal window.
  worker_follows_stale_clone,
  /// A watch omits all changes that its type had in other shards, and continues in the shard that the type returned to.
  watch_skips_round_trip,
};
inline constexpr std::array<std::string_view, 2> known_bug_names{"workerFollowsStaleClone", "watchSkipsRoundTrip"};

[[nodiscard]] constexpr std::string_view name_of(known_bug bug) {
  return known_bug_names.at(static_cast<std::size_t>(bug));
}

/// A failed check.
struct violation {
  std::string message;
  std::optional<known_bug> bug{}; ///< Set only if this bug explains the violation completely
};

/// The revisions at the time when a worker linked to a copy of its sole server at an unknown address.
struct clone_revisions {
  std::int64_t seen = 0;     ///< The worker had seen this revision of the original.
  std::int64_t reported = 0; ///< The copy reported at most this revision.
  std::int64_t skipped = 0;  ///< The copy has skipped so many reserved revisions since it started.
};

/// Returns nothing if the copy has overtaken the worker by writing. That is a documented limit.
[[nodiscard]] std::optional<violation> check_accepted_clone(std::string_view worker, const clone_revisions& revisions);

} // namespace troupe::policies::chaos

#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::policies::chaos {

/// A bug of Troupe that the simulation finds and that is not fixed yet. A scenario may tolerate it.
enum class known_bug : std::uint8_t {
  /// A watch omits all changes that its type had in other shards, and continues in the shard that the type returned to.
  watch_skips_round_trip,
};
inline constexpr std::array<std::string_view, 1> known_bug_names{"watchSkipsRoundTrip"};

[[nodiscard]] constexpr std::string_view name_of(known_bug bug) {
  return known_bug_names.at(static_cast<std::size_t>(bug));
}

/// A failed check.
struct violation {
  std::string message;
  std::optional<known_bug> bug{}; ///< Set only if this bug explains the violation completely
};

} // namespace troupe::policies::chaos

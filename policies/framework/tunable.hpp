#pragma once
#include <cstdint>
#include <string_view>
#include <type_traits>

namespace troupe {

/// Replaces the limits that pass through `tunable`. Only the simulation installs one, on the thread that runs all of
/// its actors.
class limit_source {
public:
  virtual ~limit_source() = default;
  /// Returns at most `usual`, and always the same value for the same arguments.
  [[nodiscard]] virtual std::uint64_t choose(std::string_view name, std::uint64_t usual, std::uint64_t least) = 0;

  static inline constinit thread_local limit_source* installed = nullptr;
};

/// Marks a buffer, history, batch or retry limit. Returns `usual` in production. A simulation may lower it as far as
/// `least`, so that a short run reaches the code that handles the limit.
template <class Number>
[[nodiscard]] Number tunable(std::string_view name, Number usual, std::type_identity_t<Number> least = 1) {
  if (!limit_source::installed) [[likely]]
    return usual;
  return static_cast<Number>(
      limit_source::installed->choose(name, static_cast<std::uint64_t>(usual), static_cast<std::uint64_t>(least)));
}

} // namespace troupe

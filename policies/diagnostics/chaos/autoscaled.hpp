#pragma once
#include "policies/api/json.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::policies::chaos {

/// Deployments whose load never changes, with autoscalers, and sizes that somebody sets by hand. Whoever knows the load
/// knows which sizes are right.
struct autoscaled {
  enum class load : std::uint8_t { above, within, below }; ///< than what the autoscaler aims at
  static constexpr std::int64_t least = 2, most = 6;       ///< replicas
  /// Has the size that was set last, and something that differs each time.
  static constexpr std::string_view by_hand = "troupe.dev/size-by-hand";

  /// The load of a deployment by its name: "above-0". None: it is none of these.
  [[nodiscard]] static std::optional<load> load_of(std::string_view name);
  /// A deployment was changed; what is wrong with its new size, or nothing.
  [[nodiscard]] static std::string changed(const api::json::object& before, const api::json::object& after);
  /// The size that it comes to when nobody interferes any more.
  [[nodiscard]] static std::int64_t size_at_rest(load l, std::int64_t set_by_hand) noexcept;
};

} // namespace troupe::policies::chaos

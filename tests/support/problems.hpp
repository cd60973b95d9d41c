#pragma once
#include "actors/framework/health/reporter.hpp"
#include <algorithm>

namespace troupe::actors {

/// Whether a health problem or an incident with this reason is listed.
[[nodiscard]] inline bool lists_problem(caf::actor_system& system, std::string_view reason) {
  return std::ranges::any_of(health::problems_of(system), [&](const auto& each) { return each.reason == reason; });
}

} // namespace troupe::actors

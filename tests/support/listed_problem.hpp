#pragma once
#include "actors/framework/health/reporter.hpp"
#include <algorithm>

namespace troupe::actors::health {

inline bool is_listed(caf::actor_system& system, std::string_view reason) {
  return std::ranges::any_of(problems_of(system), [&](const problem& each) { return each.reason == reason; });
}

} // namespace troupe::actors::health

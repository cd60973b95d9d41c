#pragma once
#include "actors/framework/health/reporter.hpp"
#include <algorithm>

namespace troupe::actors::store {

/// Returns the description and fix of a problem that a replica in this process has, or an empty string.
[[nodiscard]] inline std::string replica_problem(caf::actor_system& system, std::string_view reason) {
  const auto problems = health::problems_of(system);
  const auto found = std::ranges::find_if(
      problems, [&](const auto& each) { return each.reason == reason && each.subject.starts_with("store/"); });
  return found == problems.end() ? "" : found->cause + ". " + found->fix;
}

} // namespace troupe::actors::store

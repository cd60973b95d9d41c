#pragma once
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/quorum_lost.hpp"
#include <algorithm>

namespace troupe::actors::store {

/// The problem that a member raises while it has no leader.
[[nodiscard]] inline health::problem quorum_problem(std::uint32_t shard) {
  return {health::quorum_lost, "store/" + std::to_string(shard),
          "this member of the store has no leader, so it can serve neither writes nor watches"};
}

/// Whether a member or the quorum monitor of this process has that problem for shard 0, which consistent reads need.
[[nodiscard]] inline bool has_lost_quorum(caf::actor_system& system) {
  const auto wanted = quorum_problem(0);
  return std::ranges::any_of(health::problems_of(system), [&](const health::listed_problem& each) {
    return each.reason == wanted.reason && each.subject == wanted.subject;
  });
}

/// Returns the description and fix of a problem that a replica in this process has, or an empty string.
[[nodiscard]] inline std::string replica_problem(caf::actor_system& system, std::string_view reason) {
  const auto problems = health::problems_of(system);
  const auto found = std::ranges::find_if(
      problems, [&](const auto& each) { return each.reason == reason && each.subject.starts_with("store/"); });
  return found == problems.end() ? "" : found->cause + ". " + found->fix;
}

} // namespace troupe::actors::store

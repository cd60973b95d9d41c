#pragma once
#include "policies/diagnostics/inspector/sample.hpp"
#include <chrono>
#include <set>

/// Decides which actors an administrator's request applies to.
namespace troupe::policies::inspection {

/// Fails for an actor that takes part in resuming other actors, or in electing the store's leader.
[[nodiscard]] error_or<> check_pausable(std::uint64_t id, std::string_view kind);

[[nodiscard]] error_or<> check_pause_duration(std::chrono::seconds duration);

/// Returns the IDs of all actors that have `name` as their kind, their label or one of their roles.
[[nodiscard]] std::set<std::uint64_t> actors_matching(const std::vector<actor_sample>& actors, std::string_view name);

} // namespace troupe::policies::inspection

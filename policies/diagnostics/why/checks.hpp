#pragma once
#include "policies/api/json.hpp"
#include <set>
#include <string>

namespace troupe::policies::inspection {

// Entries of `evidence::unreadable` and `evidence::unavailable` that are not resources.
inline constexpr const char* listeners_source = "nodes/proxy";
inline constexpr const char* throttling_source = "CPU throttling";
inline constexpr const char* health_source = "health";
inline constexpr const char* further_dependents = "further dependents";

/// What a diagnosis has examined, and what it has not. Finding no reason says nothing about the second part.
struct check_scope {
  std::string checked, not_checked; ///< phrases that follow "Checked: " and "Not checked: "
  bool has_rules = false;           ///< there are rules for this kind, beyond those for all objects
};

/// A check that needs one of the `lacking` sources counts as not checked.
[[nodiscard]] check_scope scope_of_checks(const api::json::object& object, const std::set<std::string>& lacking);
[[nodiscard]] check_scope scope_of_scan(const std::set<std::string>& lacking);
[[nodiscard]] check_scope scope_of_connection(const std::set<std::string>& lacking, bool is_tcp_service);

} // namespace troupe::policies::inspection

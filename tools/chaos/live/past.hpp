#pragma once
#include "policies/api/json.hpp"
#include "policies/diagnostics/chaos/history.hpp"

/// What lists of one revision after another tell: the same as a watch. A server that starts anew has forgotten what its
/// watches would have told; the store has not.
namespace troupe::tools::chaos::live {

/// The key of an object in the store; the type as `watched_types` names it.
[[nodiscard]] std::string key_of(std::string_view type, const api::json::object& object);

/// Objects of one type at one revision, as texts by their keys.
using state_at = std::map<std::string, std::shared_ptr<const std::string>>;
[[nodiscard]] state_at state_of(std::string_view type, const api::json::object& list);

/// What happened at that revision: `before` is the state at the one before it.
[[nodiscard]] std::vector<policies::chaos::change> changes_at(policies::chaos::revision at, const state_at& before,
                                                              const state_at& now);

} // namespace troupe::tools::chaos::live

#include "policies/cluster/settings/trial_problems.hpp"
#include "policies/framework/health/problems/clock_implausible.hpp"
#include "policies/framework/health/problems/component_unavailable.hpp"
#include "policies/framework/health/problems/node_address_unreachable.hpp"
#include "policies/framework/health/problems/node_isolated.hpp"
#include "policies/framework/health/problems/node_restarting.hpp"
#include "policies/framework/health/problems/node_unreachable.hpp"
#include "policies/framework/health/problems/settings_invalid.hpp"
#include "policies/framework/health/problems/settings_missing.hpp"
#include "policies/framework/health/problems/settings_not_reconciled.hpp"
#include "policies/framework/health/problems/settings_not_saved.hpp"
#include "policies/framework/health/problems/settings_not_synced.hpp"
#include "policies/framework/health/problems/settings_pending.hpp"
#include "policies/framework/health/problems/settings_reverted.hpp"
#include "policies/framework/health/problems/shard_degraded.hpp"
#include <algorithm>
#include <array>

namespace troupe::policies::stored_settings {

namespace {

/// These do not depend on this host's settings.
constexpr auto unrelated_reasons = std::to_array<std::string_view>(
    {health::node_unreachable.reason, health::node_isolated.reason, health::node_restarting.reason,
     health::component_unavailable.reason, health::clock_implausible.reason, health::shard_degraded.reason});
/// These describe the rollout, and some last until this host has passed its trial.
constexpr auto rollout_reasons = std::to_array<std::string_view>(
    {health::settings_invalid.reason, health::settings_reverted.reason, health::settings_pending.reason,
     health::settings_missing.reason, health::settings_not_synced.reason, health::settings_not_reconciled.reason,
     health::settings_not_saved.reason});

bool may_come_from_settings(const health::listed_problem& problem, const std::string& node_name) {
  if (!problem.ongoing || problem.warning) return false;
  if (std::ranges::count(unrelated_reasons, problem.reason) > 0) return false;
  if (std::ranges::count(rollout_reasons, problem.reason) > 0) return false;
  const bool is_about_peer = problem.subject.starts_with("nodes/") && problem.subject != "nodes/" + node_name;
  // This host's settings can make a peer's address unreachable.
  return !is_about_peer || problem.reason == health::node_address_unreachable.reason;
}

} // namespace

value_map trial_problems(const std::vector<health::listed_problem>& all, const std::string& node_name) {
  value_map out;
  for (const auto& problem : all)
    if (may_come_from_settings(problem, node_name)) out[problem.reason] = problem.cause;
  return out;
}

} // namespace troupe::policies::stored_settings

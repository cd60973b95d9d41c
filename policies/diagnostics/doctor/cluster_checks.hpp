#pragma once
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include "policies/diagnostics/doctor/finding.hpp"
#include "policies/diagnostics/inspector/health_report.hpp"
#include <optional>

namespace troupe::policies::doctor {

/// Checks the links to all nodes, the store and its disks, from the response of /troupe/v1/inspect/store.
[[nodiscard]] findings check_store(const api::json::object& inspection);
/// Ongoing errors fail the check. Warnings and past incidents do not.
[[nodiscard]] findings check_health(const inspection::health_report& report);
/// Checks the conditions of Node objects.
[[nodiscard]] findings check_conditions(const api::json::array& nodes);
/// `scan` is the response of `/troupe/v1/inspect/why` for all namespaces.
[[nodiscard]] findings check_workloads(const api::json::object& scan);
/// `items` are those of /troupe/v1/volumes/check. Volumes on hollow `nodes` have no data to lose.
[[nodiscard]] findings check_volumes(const api::json::array& items, const api::json::array& nodes);
/// `members` are the items of /troupe/v1/nodes.
[[nodiscard]] findings check_versions(const api::json::array& members);

struct clock_reading {
  std::string node;
  api::time_point sent{}, received{};    ///< By the clock of the host that sent the request
  std::optional<api::time_point> time{}; ///< By the node's clock, between those two moments
  std::string error{};                   ///< Why there is no `time`
};
/// Compares each node with the median of all nodes, so the clock of the host that runs the command does not matter.
[[nodiscard]] findings check_clocks(const std::vector<clock_reading>& readings);

/// Checks the result of /troupe/v1/backups/status. Rows with the same result share a finding. If there is any problem,
/// it returns only the problems. The states that a new or restored cluster can have are warnings.
[[nodiscard]] findings check_backups(const api::json::object& status);

/// Checks that each member runs its assigned components, and has a Node if it has the kubelet. `placement` is the
/// response of /troupe/v1/components.
[[nodiscard]] findings check_components(const api::json::object& placement, const api::json::array& nodes);

} // namespace troupe::policies::doctor

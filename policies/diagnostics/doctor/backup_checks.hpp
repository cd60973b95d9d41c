#pragma once
#include "policies/diagnostics/doctor/finding.hpp"

namespace troupe::policies::doctor {

/// Checks the result of /troupe/v1/backups/status. Rows with the same result share a finding. If there is any problem,
/// it returns only the problems. The states that a new or restored cluster can have are warnings.
[[nodiscard]] findings check_backups(const api::json::object& status);

} // namespace troupe::policies::doctor

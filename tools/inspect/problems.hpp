#pragma once
#include "policies/diagnostics/inspector/health_report.hpp"
#include "policies/text/error.hpp"
#include "tools/client/api_client.hpp"

/// If a request fails, these functions return the error in `unchecked`.
namespace troupe::tools::inspect {

[[nodiscard]] policies::inspection::health_report cluster_health(api_client& cluster);
/// Uses the link port of the node that runs in `data_dir`, so it needs no API server and no quorum.
[[nodiscard]] policies::inspection::health_report local_health(const std::string& data_dir);
/// Returns the upgrade status of the node that runs in `data_dir`, which identifies its run and says if it is ready.
[[nodiscard]] error_or<api::json::object> local_process_status(const std::string& data_dir);
/// Fails unless the node that runs in `data_dir` responds and has finished starting.
[[nodiscard]] error_or<> check_local_readiness(const std::string& data_dir);

} // namespace troupe::tools::inspect

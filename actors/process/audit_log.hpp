#pragma once
#include "actors/apiserver/audit/writer.hpp"
#include "actors/apiserver/settings.hpp"
#include "actors/framework/settings/process_config.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "policies/text/error.hpp"
#include <memory>
#include <string>

namespace troupe::actors::cluster {

/// The audit log of this node's API server. Both members are null without a policy.
struct audit_log {
  audit::journal_ptr journal;
  std::shared_ptr<audit::log_file> file;
};
/// Reads the policy and opens the log. The error names the file and what is wrong in it.
[[nodiscard]] error_or<audit_log> open_audit_log(const process_config& config, const environment_ptr& env);
/// Its part of `/metrics`.
[[nodiscard]] std::string metrics_of(const audit_log& log);
[[nodiscard]] supervisor::child_spec audit_writer(const audit_log& log, const environment_ptr& env);

} // namespace troupe::actors::cluster

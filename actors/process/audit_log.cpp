#include "actors/process/audit_log.hpp"
#include "net/user_files/text_file.hpp"
#include "policies/api/hardening.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

/// It has no request bodies, so it stores no Secrets, and it leaves out the heartbeats.
constexpr std::string_view hardened_audit_policy = R"(apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- {level: None, resources: [{group: coordination.k8s.io, resources: [leases]}]}
- {level: None, nonResourceURLs: ["/healthz*", "/livez*", "/readyz*"]}
- {level: Metadata}
)";
constexpr int hardened_audit_backups = 5;

/// Any client can cause events, so all files together take at most a tenth of the disk.
void limit_hardened_log(policies::audit::rotation& rotation, const std::string& data_dir) {
  rotation.backups = hardened_audit_backups;
  std::error_code failed;
  const auto disk_megabytes = static_cast<std::int64_t>(std::filesystem::space(data_dir, failed).capacity >> 20);
  if (failed || rotation.megabytes != apiserver::audit_options().rotation.megabytes) return;
  rotation.megabytes = std::clamp<std::int64_t>(disk_megabytes / 10 / (rotation.backups + 1), 1, rotation.megabytes);
}

} // namespace

error_or<audit_log> open_audit_log(const process_config& config, const environment_ptr& env) {
  auto c = config.options.get<apiserver::audit_options>();
  const bool is_unset = c.policy_file.empty() && c.log_path.empty();
  if (is_unset && !config.options.get<policies::hardening>().is_enabled()) return audit_log{};
  if (is_unset) {
    c.log_path = config.data_dir + "/logs/audit.log";
    if (c.rotation.backups == 0 && c.rotation.days == 0) limit_hardened_log(c.rotation, config.data_dir);
  } else if (c.policy_file.empty())
    return failure("--audit-log-path needs --audit-policy-file to select the requests to log");
  if (c.log_path.empty()) return failure("--audit-policy-file needs --audit-log-path to name the log file");
  const auto text = is_unset ? std::string(hardened_audit_policy) : net::user_files::read_bytes(c.policy_file);
  if (!text) return failure("cannot read the audit policy", text.error());
  auto rules = policies::audit::read_policy(*text);
  if (!rules) return failure(fmt::format("the audit policy {} is invalid:\n{}", c.policy_file, rules.error()));
  audit_log out;
  out.file = std::make_shared<audit::log_file>(c.log_path, c.rotation);
  if (auto ok = out.file->open(); !ok) return failure("the audit log", ok.error());
  out.journal = std::make_shared<audit::journal>(std::move(*rules), env);
  return out;
}

std::string metrics_of(const audit_log& log) { return log.journal ? log.journal->metrics() : std::string(); }

supervisor::child_spec audit_writer(const audit_log& log, const environment_ptr& env) {
  return {.name = "audit", .make = [=](caf::event_based_actor* parent) {
            return audit::spawn_writer(*parent, *env, log.journal, log.file);
          }};
}

} // namespace troupe::actors::cluster

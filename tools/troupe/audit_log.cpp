#include "tools/troupe/audit_log.hpp"
#include "tools/options/text_file.hpp"
#include "tools/troupe/flag_group.hpp"
#include <caf/actor_cast.hpp>
#include <fmt/format.h>

namespace troupe::tools {

void declare_audit_log(CLI::App& app, actors::cluster::cluster_config& c) {
  constexpr std::int64_t most = 1 << 20;
  const flag_group group(app, "Audit log");
  group.add("--audit-policy-file", "FILE", c.audit_policy_file,
            "Audit policy (audit.k8s.io/v1) that selects the requests to log (default: no audit log)");
  group.add("--audit-log-path", "FILE", c.audit_log_path, "File to write audit events to, or - for standard output");
  group.add_with_default("--audit-log-maxsize", "MEGABYTES", c.audit_log_maxsize,
                         "Size at which the log is rotated; 0 means never", CLI::Range(std::int64_t{0}, most));
  group.add_with_default("--audit-log-maxage", "DAYS", c.audit_log_maxage,
                         "How long to keep rotated logs; 0 means no limit",
                         CLI::Range(std::int64_t{0}, std::int64_t{36'500}));
  group.add_with_default("--audit-log-maxbackup", "COUNT", c.audit_log_maxbackup,
                         "Number of rotated logs to keep; 0 means no limit", CLI::Range(std::int64_t{0}, most));
  group.add_function<std::string>(
           "--audit-log-format", "FORMAT", [](const std::string&) {}, "Format of audit events")
      ->check(CLI::IsMember({"json"}))
      ->default_str("json");
}

tl::expected<audit_log, std::string> open_audit_log(const actors::cluster::cluster_config& c,
                                                    const actors::environment_ptr& env) {
  if (c.audit_policy_file.empty() && c.audit_log_path.empty()) return audit_log{};
  if (c.audit_policy_file.empty())
    return tl::make_unexpected("--audit-log-path needs --audit-policy-file to select the requests to log");
  if (c.audit_log_path.empty())
    return tl::make_unexpected("--audit-policy-file needs --audit-log-path to name the log file");
  const auto text = read_bytes(c.audit_policy_file);
  if (!text) return tl::make_unexpected("cannot read the audit policy: " + text.error());
  auto rules = policies::audit::read_policy(*text);
  if (!rules)
    return tl::make_unexpected(fmt::format("the audit policy {} is invalid:\n{}", c.audit_policy_file, rules.error()));
  audit_log out;
  out.file = std::make_shared<actors::audit::log_file>(
      c.audit_log_path, policies::audit::rotation{c.audit_log_maxsize, c.audit_log_maxage, c.audit_log_maxbackup});
  if (auto ok = out.file->open(); !ok) return tl::make_unexpected("the audit log: " + ok.error());
  out.journal = std::make_shared<actors::audit::journal>(std::move(*rules), env);
  return out;
}

std::string metrics_of(const audit_log& log) { return log.journal ? log.journal->metrics() : std::string(); }

actors::supervisor::child_spec audit_writer(const audit_log& log, const actors::environment_ptr& env) {
  return {.name = "audit", .make = [=](caf::event_based_actor* parent) {
            return caf::actor_cast<caf::actor>(
                actors::spawn_blocking(*parent, *env, actors::audit::writer, log.journal, log.file));
          }};
}

} // namespace troupe::tools

#include "actors/cluster/process/audit_log.hpp"
#include "net/user_files/text_file.hpp"
#include <fmt/format.h>

namespace troupe::actors::cluster {

tl::expected<audit_log, std::string> open_audit_log(const apiserver::audit_options& c, const environment_ptr& env) {
  if (c.policy_file.empty() && c.log_path.empty()) return audit_log{};
  if (c.policy_file.empty())
    return tl::make_unexpected("--audit-log-path needs --audit-policy-file to select the requests to log");
  if (c.log_path.empty()) return tl::make_unexpected("--audit-policy-file needs --audit-log-path to name the log file");
  const auto text = net::user_files::read_bytes(c.policy_file);
  if (!text) return tl::make_unexpected("cannot read the audit policy: " + text.error());
  auto rules = policies::audit::read_policy(*text);
  if (!rules)
    return tl::make_unexpected(fmt::format("the audit policy {} is invalid:\n{}", c.policy_file, rules.error()));
  audit_log out;
  out.file = std::make_shared<audit::log_file>(c.log_path, c.rotation);
  if (auto ok = out.file->open(); !ok) return tl::make_unexpected("the audit log: " + ok.error());
  out.journal = std::make_shared<audit::journal>(std::move(*rules), env);
  return out;
}

std::string metrics_of(const audit_log& log) { return log.journal ? log.journal->metrics() : std::string(); }

supervisor::child_spec audit_writer(const audit_log& log, const environment_ptr& env) {
  return {.name = "audit", .make = [=](caf::event_based_actor* parent) {
            return spawn_blocking(*parent, *env, audit::writer, log.journal, log.file);
          }};
}

} // namespace troupe::actors::cluster

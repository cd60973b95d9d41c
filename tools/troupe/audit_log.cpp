#include "tools/troupe/audit_log.hpp"
#include "tools/options/text_file.hpp"
#include <fmt/format.h>

namespace troupe::tools {

tl::expected<audit_log, std::string> open_audit_log(const actors::apiserver::audit_options& c,
                                                    const actors::environment_ptr& env) {
  if (c.policy_file.empty() && c.log_path.empty()) return audit_log{};
  if (c.policy_file.empty())
    return tl::make_unexpected("--audit-log-path needs --audit-policy-file to select the requests to log");
  if (c.log_path.empty()) return tl::make_unexpected("--audit-policy-file needs --audit-log-path to name the log file");
  const auto text = read_bytes(c.policy_file);
  if (!text) return tl::make_unexpected("cannot read the audit policy: " + text.error());
  auto rules = policies::audit::read_policy(*text);
  if (!rules)
    return tl::make_unexpected(fmt::format("the audit policy {} is invalid:\n{}", c.policy_file, rules.error()));
  audit_log out;
  out.file = std::make_shared<actors::audit::log_file>(c.log_path, c.rotation);
  if (auto ok = out.file->open(); !ok) return tl::make_unexpected("the audit log: " + ok.error());
  out.journal = std::make_shared<actors::audit::journal>(std::move(*rules), env);
  return out;
}

std::string metrics_of(const audit_log& log) { return log.journal ? log.journal->metrics() : std::string(); }

actors::supervisor::child_spec audit_writer(const audit_log& log, const actors::environment_ptr& env) {
  return {.name = "audit", .make = [=](caf::event_based_actor* parent) {
            return actors::spawn_blocking(*parent, *env, actors::audit::writer, log.journal, log.file);
          }};
}

} // namespace troupe::tools

#pragma once
#include "actors/apiserver/audit/writer.hpp"
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include <memory>
#include <string>
#include <tl/expected.hpp>

namespace CLI {
class App;
}

namespace troupe::tools {

/// What is written down of requests to this node's API server. Both are null without a policy.
struct audit_log {
  actors::audit::journal_ptr journal;
  std::shared_ptr<actors::audit::log_file> file;
};
/// The flags of `troupe up` and `troupe node` for it, with the names of kube-apiserver.
void declare_audit_log(CLI::App& app, actors::cluster::cluster_config& config);
/// Reads the policy and opens the log. The error names the file and what is wrong in it.
[[nodiscard]] tl::expected<audit_log, std::string> open_audit_log(const actors::cluster::cluster_config& config,
                                                                  const actors::environment_ptr& env);
/// Its part of `/metrics`.
[[nodiscard]] std::string metrics_of(const audit_log& log);
[[nodiscard]] actors::supervisor::child_spec audit_writer(const audit_log& log, const actors::environment_ptr& env);

} // namespace troupe::tools

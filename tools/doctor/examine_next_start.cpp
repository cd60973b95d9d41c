#include "actors/process/data_dir_lock.hpp"
#include "tools/doctor/checks.hpp"
#include "tools/troupe/restart_command.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/start_check.hpp"
#include <filesystem>

namespace troupe::tools::doctor {

namespace {

/// Leaves this process with the variables and the working directory of the node.
error_or<next_start> plan_with_node_environment(const actors::cluster::cluster_config& node, pid_t pid) try {
  auto settings = unwrap(adopt_settings(find_next_command(node.data_dir, pid).command.value()));
  unwrap(settle_components(settings, false));
  unwrap(check_input_files(settings));
  return plan_next_start(settings, node);
} catch (const command_error& error) {
  return failure(error.what());
}

} // namespace

rules::findings examine_next_start(const actors::cluster::cluster_config& node) {
  constexpr const char* check = "configuration";
  constexpr const char* fix = "Correct the node's flags, its configuration file or the cluster's settings.";
  const auto pid = actors::cluster::running_in(node.data_dir);
  if (!pid || !runs_on_this_host(*pid, node.data_dir)) return {};
  const auto own = unwrap(command_of_process("self"));
  auto running = node;
  running.data_dir = std::filesystem::absolute(node.data_dir);
  const auto plan = plan_with_node_environment(running, *pid);
  adopt_environment(own);

  if (!plan) return {{check, rules::verdict::failed, "The node would not start again", fix, plan.error().message()}};
  rules::findings out;
  for (const auto& error : plan->config_errors)
    out.push_back({check, rules::verdict::failed, "The node's configuration is invalid", fix, error.message});
  // The host may get an address or a runtime later, and WireGuard works with the address of a NAT gateway.
  for (const auto& error : plan->host_errors)
    out.push_back(
        {check, rules::verdict::warning, "The node's configuration does not fit this host", fix, error.message});
  return rules::or_passed(std::move(out), check, "The configuration of the node's next start is valid");
}

} // namespace troupe::tools::doctor

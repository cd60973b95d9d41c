#include "tools/troupe/start_check.hpp"
#include "actors/cluster/assembly/planned_listeners.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/settings_start.hpp"
#include "actors/cluster/settings/discovery.hpp"
#include "actors/framework/settings/stored.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/process/data_dir_lock.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/process.hpp"
#include "actors/runtime/component.hpp"
#include "net/owned/directory.hpp"
#include "tools/troupe/discovery.hpp"
#include "tools/troupe/listener_check.hpp"
#include "tools/troupe/run.hpp"
#include <fmt/format.h>

namespace troupe::tools {

namespace {

std::vector<actors::cluster::config_error> find_host_errors(const actors::cluster::cluster_config& config,
                                                            const actors::cluster::cluster_config& flags, pid_t node) {
  std::vector<actors::cluster::config_error> out;
  for (auto& problem : address_warnings(config, flags, actors::cluster::local_host()))
    out.push_back({std::move(problem)});
  for (const auto& listener : planned_listeners(config)) {
    if (!listener.is_required()) continue;
    if (const auto usable = check_can_listen(listener, node); !usable) out.push_back({usable.error().message()});
  }
  if (config.container_runtime().endpoint.empty()) return out;
  if (const auto usable = actors::runtime::check_runtime(config); !usable) out.push_back({usable.error().message()});
  return out;
}

} // namespace

error_or<> check_first_start(const start_settings& settings, bool joins) {
  auto config = settings.cluster;
  // Without the flag, the node selects a free port.
  config.link_port = config.link_listener().port.value_or(0);
  auto errors = find_config_errors(config, &actors::cluster::local_disk());
  // The node learns the cluster's settings only after it has joined.
  if (joins) std::erase_if(errors, [](const auto& error) { return error.involves_default; });
  return actors::cluster::require_no_errors(errors);
}

error_or<> next_start::check() const {
  auto all = host_errors;
  all.insert(all.end(), config_errors.begin(), config_errors.end());
  return actors::cluster::require_no_errors(all);
}

error_or<next_start> plan_next_start(const start_settings& settings,
                                     const actors::cluster::cluster_config& running) try {
  const auto node = actors::cluster::running_in(running.data_dir).value_or(0);
  // This saves nothing while the node holds its lock.
  next_start out{unwrap(complete_joined(running, settings.cluster, actors::cluster::local_host()))};
  auto& config = out.config;
  config.link_port = settings.cluster.link_listener().port.value_or(running.link_port);
  // Port 0 keeps the saved port while it is free.
  if (config.api_port == 0 &&
      check_can_listen({policies::listener_kind::api_server, config.api_listener().address, running.api_port}, node))
    config.api_port = running.api_port;

  auto& disk = actors::cluster::local_disk();
  out.config_errors = find_config_errors(preview_settings(config, disk), &disk);
  out.host_errors = find_host_errors(config, settings.cluster, node);
  const auto is_hollow = [](const auto& each) { return each.container_runtime().selected() == "hollow"; };
  if (config.worker && is_hollow(config) && !is_hollow(running))
    out.host_errors.push_back(
        {"--runtime hollow only simulates pods, so the running containers would be left unmanaged"});
  return out;
} catch (const command_error& error) {
  return failure(error.what());
}

error_or<> check_api_server_inputs(const actors::cluster::cluster_config& config, const start_settings& next) {
  if (!config.components().has(policies::cluster::component::apiserver)) return {};
  if (!config.options.get<actors::cluster::discovery_options>().secret_file.empty())
    if (const auto secret = discovery_secret(config); !secret) return failure(secret.error());
  // A start uses the flags together with the stored settings, and falls back to the flags alone.
  if (check_configured_inputs(config, process_options_of(next))) return {};
  const std::string scratch = "restart-check";
  error_or<> result;
  try {
    const auto stored = preview_settings(config, actors::cluster::local_disk(), config.data_dir + "/" + scratch);
    result = check_configured_inputs(stored, process_options_of(next));
  } catch (const command_error& error) {
    result = failure(error.what());
  }
  if (const auto removed = net::owned::directory(config.data_dir).remove(scratch); !removed)
    complain(fmt::format("warning: cannot delete {}/{}", config.data_dir, scratch));
  return result;
}

error_or<> check_input_files(start_settings settings) {
  const auto table = settings_table(settings);
  for (const auto& row : table.rows()) {
    if (row.format == nullptr || row.format->is_directory || row.value().empty()) continue;
    if ((row.needed_by & settings.cluster.components()).empty()) continue;
    const auto flag = fmt::format("--{} {}", row.name, row.value());
    const auto content = actors::settings::stored_value(row, row.value());
    if (!content) return failure(flag, content.error());
    if (row.format->validate == nullptr) continue;
    if (const auto valid = row.format->validate(*content); !valid) return failure(flag, valid.error());
  }
  return {};
}

} // namespace troupe::tools

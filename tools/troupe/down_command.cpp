#include "tools/options/output.hpp"
#include "tools/troupe/down.hpp"
#include "tools/troupe/flag_group.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/settings.hpp"
#include "tools/troupe/subcommands.hpp"
#include <memory>

namespace troupe::tools {

namespace {

struct down_flags {
  down_settings settings;
  std::string config_file;
  bool purge = false;
};

void declare_node_selection(CLI::App& command, down_flags& flags) {
  const flag_group group(command, "Options");
  group.add("--data-dir", "DIR", flags.settings.data_dir, "Data directory of the node")
      ->check([](const std::string& path) { return path.empty() ? "the path is empty" : ""; })
      ->default_str(default_data_dir());
  group.add("--config", "FILE", flags.config_file, "YAML file that the node was started with; only data-dir is read");
  declare_output(command, flags.settings.format);
}

void declare_stop_flags(CLI::App& command, down_settings& settings) {
  command.add_flag("--force", settings.force, "Kill containers immediately, without their termination grace period")
      ->envname("TROUPE_DOWN_FORCE");
  command.add_flag("-y,--yes", settings.yes, "Do not ask for confirmation on a terminal");
}

} // namespace

command_runner declare_down(CLI::App& program, CLI::App& node) {
  auto flags = std::make_shared<down_flags>();

  auto* down = program.add_subcommand("down", "Stop the node and its pods on this machine");
  declare_node_selection(*down, *flags);
  down->add_flag("--purge", flags->purge,
                 "Also delete the data directory, including the data of local PersistentVolumes");
  declare_stop_flags(*down, flags->settings);
  down->footer(R"(Containers get their stop signal and their termination grace period. Other nodes keep running.

Examples:
  # Stop the node and keep its data
  troupe down
  # Delete a test cluster quickly
  troupe down --data-dir /var/lib/troupe-test --purge --force)");

  auto* status = program.add_subcommand("status", "Show whether the node on this machine is running");
  declare_node_selection(*status, *flags);
  status->footer("The exit status is 0 if the node is running and 1 if it is not.\n\nExamples:\n  troupe status\n"
                 "  troupe status --data-dir /var/lib/troupe-test -o json");

  auto* reset = node.add_subcommand("reset", "Stop this node and delete its cluster state, but keep its volumes");
  declare_node_selection(*reset, *flags);
  declare_stop_flags(*reset, flags->settings);
  reset->footer(
      R"(Deletes the node's certificates, its copy of the cluster store, and its pods' logs and emptyDir volumes.
Keeps local PersistentVolumes, images and the node name, so that claims find their data when the node joins again.
If the cluster still lists the node, first run 'troupe node remove NAME' on a control-plane node.

Examples:
  troupe node reset
  troupe node --detach --join-file /run/secrets/join)");

  return [=]() -> std::optional<int> {
    if (!*down && !*status && !*reset) return std::nullopt;
    auto settings = flags->settings;
    if (settings.data_dir.empty()) {
      auto configured = data_dir_in_file(flags->config_file);
      if (!configured) return complain(configured.error());
      settings.data_dir = std::move(*configured);
    }
    if (*status) return run_status(settings.data_dir, settings.format);
    if (*reset) settings.deletes = deletion::membership;
    if (flags->purge) settings.deletes = deletion::everything;
    return run_down(settings);
  };
}

} // namespace troupe::tools

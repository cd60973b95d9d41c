#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/process/container_init.hpp"
#include "actors/process/data_dir_lock.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/machine.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/cluster/interface/join_string.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include "tools/troupe/background.hpp"
#include "tools/troupe/confidential.hpp"
#include "tools/troupe/restart_command.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/service_unit.hpp"
#include "tools/troupe/start_check.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <memory>

namespace troupe::tools {

using actors::cluster::load_instance, actors::cluster::running_in;

namespace {

struct join_arguments {
  start_settings settings;
  bool no_service = false;
};

/// How the node runs after it has joined.
struct join_plan {
  start_settings settings{};
  node_command command{};
  variable_map lasting{}; ///< The given settings that later starts need too
  std::string unit{}, new_service_settings{};

  [[nodiscard]] bool changes_settings() const { return lasting.size() > lasting.count("TROUPE_DATA_DIR"); }
};

bool is_only_for_joining(const std::string& flag, const start_settings& given) {
  return flag.starts_with("join") || flag == "roles" || flag == "components" || flag == "node-name" ||
         flag == "discover" || flag.starts_with("discover-") || (flag == "discovery-secret-file" && given.discover);
}

/// Sets `all` to the given settings as variables. Call it before the configuration file adds its own.
join_plan plan_from_flags(const CLI::App& parsed, const start_settings& given, variable_map& all) {
  join_plan out{.command = unwrap(command_of_process("self"))};
  out.command.arguments.resize(1);
  out.command.arguments.emplace_back("node");
  for (const auto* option : parsed.get_options()) {
    const auto variable = option->get_envname();
    if (option->count() == 0 || variable.empty()) continue;
    const auto flag = option->get_lnames().front(), type = option->get_type_name();
    auto value = text::join(option->results(), ",");
    // The value of a variable stays out of the process list.
    const char* inherited = std::getenv(variable.c_str());
    const bool is_inherited = inherited != nullptr && !value.empty() && value == inherited;
    if ((type.starts_with("FILE") || type.starts_with("DIR")) && !value.empty() && value != "-" &&
        !value.starts_with('~'))
      value = std::filesystem::absolute(value).string();
    all[variable] = value;
    if (is_only_for_joining(flag, given)) continue;
    out.lasting[variable] = value;
    if (is_inherited) continue;
    out.command.arguments.push_back(value.empty() ? "--" + flag : fmt::format("--{}={}", flag, value));
    if (value.empty()) out.command.arguments.emplace_back();
  }
  return out;
}

/// Changes the plan to use the unit, unless that already has a node in another data directory.
void plan_service(join_plan& plan, const service_unit& unit, const variable_map& given) {
  const auto settings_of = [&](const node_command& command) {
    auto result = adopt_settings(command);
    if (!result) throw command_error(fmt::format("{} has invalid settings: {}", unit.name, result.error()));
    return std::move(*result);
  };
  auto changed = unit.command;
  for (const auto& [name, value] : given)
    changed.variables[name] = value;
  const auto current_dir = settings_of(unit.command).cluster.data_dir;
  auto next = settings_of(changed);
  if (!is_same_directory(current_dir, next.cluster.data_dir) && actors::cluster::has_node_files(current_dir)) {
    complain(
        fmt::format("warning: {} runs the node in {}, so this node will not start at boot", unit.name, current_dir));
    adopt_environment(plan.command);
    return;
  }
  plan.new_service_settings = unwrap(missing_service_settings(unit, plan.lasting));
  plan.unit = unit.name;
  next.join = plan.settings.join;
  next.discover_s = plan.settings.discover_s;
  plan.settings = std::move(next);
}

join_plan plan_join(CLI::App& parsed, join_arguments& given) try {
  variable_map variables;
  auto plan = plan_from_flags(parsed, given.settings, variables);
  read_settings_file(parsed, given.settings);
  if (!given.settings.joins())
    throw command_error("a join token is required: run 'troupe token create' on a control-plane node, and then "
                        "'troupe join TOKEN' here; or use --discover");
  plan.settings = given.settings;
  join_wait wait(given.settings, join_wait::caller::command);
  plan.settings.join = join_string_of(given.settings, wait);
  forget_variable("TROUPE_JOIN");
  if (const auto unit = find_service_unit(given.no_service ? "" : default_unit_name))
    plan_service(plan, *unit, variables);
  if (!plan.unit.empty()) return plan;
  const auto data_dir = std::filesystem::absolute(plan.settings.cluster.data_dir).string();
  const auto saved = saved_command(data_dir);
  if (saved && plan.changes_settings() && !running_in(data_dir))
    complain("warning: these flags replace those of the last start: " + text::join(saved->arguments, " "));
  // A member that gets only a new token keeps its flags.
  if (saved && !plan.changes_settings()) {
    auto previous = adopt_settings(*saved);
    if (previous && is_same_directory(previous->cluster.data_dir, data_dir)) {
      previous->join = plan.settings.join;
      previous->discover_s = plan.settings.discover_s;
      return {.settings = std::move(*previous), .command = *saved};
    }
    if (!previous)
      throw command_error("the node in " + data_dir + " has invalid settings: " + previous.error().message());
    adopt_environment(plan.command);
  }
  return plan;
} catch (const CLI::ParseError& invalid) {
  throw command_error(invalid.what());
}

void require_same_cluster(const actors::cluster::cluster_config& known, const std::string& ca_hash) {
  const auto trusted = unwrap(actors::cluster::trust_of(known, actors::cluster::local_host().disk()));
  if (net::certificates::public_key_hash(trusted.authority_pem) == ca_hash) return;
  throw command_error(fmt::format(
      "the node in {0} belongs to another cluster, or the cluster's CA was rotated; nothing was changed.\nTo delete "
      "the node's cluster state and keep its volumes, run 'troupe node reset --data-dir {0}'. To add a second node, "
      "pass another --data-dir.",
      text::shell_word(known.data_dir)));
}

int run_join(join_plan plan) {
  auto& s = plan.settings;
  const auto token = unwrap(policies::joining::parse_join_string(s.join));
  unwrap(settle_components(s, true));
  const auto data_dir = std::filesystem::absolute(s.cluster.data_dir).string();
  if (actors::cluster::noted_removal(data_dir)) {
    complain(actors::cluster::removed_text(data_dir));
    return status_removed;
  }
  const auto known = load_instance(data_dir);
  const auto pid = running_in(data_dir);
  const bool is_member = known && !needs_new_token(s, *known);
  if (is_member) require_same_cluster(*known, token.ca);
  if (is_member && pid) {
    fmt::print("Node {} is already running in this cluster. Its settings were not changed.\n", known->node_name);
    return 0;
  }
  if (const auto pending = describe_pending_join(data_dir)) return complain(*pending);
  if (pid && !known) return complain(fmt::format("process {} is using {}", *pid, data_dir));
  unwrap(check_input_files(s));
  if (pid && runs_on_this_host(*pid, data_dir))
    if (const auto usable = unwrap(plan_next_start(s, *known)).check(); !usable)
      return complain(
          fmt::format("the running node was not changed: {}; to join anyway, first run 'troupe down'", usable.error()));
  // A running node stops only after the cluster has accepted the token.
  if (join_wait wait(s, join_wait::caller::command); !is_member) warn_about_overlaps(unwrap(join_now(s, wait)));
  if (plan.unit.empty()) {
    if (pid && !stop_process(*pid, data_dir)) return complain(fmt::format("process {} did not exit", *pid));
    return detach(data_dir, plan.command.arguments);
  }
  if (!plan.new_service_settings.empty()) {
    append_service_settings(plan.new_service_settings);
    fmt::print(stderr, "Added the settings to {}\n", service_settings_file);
  }
  fmt::print(stderr, "Starting {}\n", plan.unit);
  control_unit("enable", plan.unit);
  return restart_service(plan.unit, data_dir);
}

} // namespace

command_runner declare_join(CLI::App& app) {
  const auto given = std::make_shared<join_arguments>();
  auto* command = app.add_subcommand("join", "Join this machine to a cluster");
  declare_node(*command, given->settings);
  // Otherwise a list such as --node-label would take a token that follows it.
  for (auto* option : command->get_options())
    option->allow_extra_args(false);
  command->get_option("--detach")->group("");
  command
      ->add_option("token", given->settings.join,
                   "Output of 'troupe token create', or - to read it from standard input")
      ->configurable(false)
      ->excludes("--join", "--join-file");
  command->add_flag("--no-service", given->no_service, "Run in the background even if the service is installed")
      ->configurable(false);
  command->footer(
      R"(If the service is installed, the flags are added to /etc/default/troupe, and systemd or OpenRC runs the node.
Otherwise the node runs in the background. The command returns when the node is ready. The token is not stored.
If the cluster is not running yet, the command waits for it.

Examples:
  # Join as a worker
  ssh host1 sudo troupe token create | troupe join -
  # Join as a control-plane node that also runs pods
  troupe join --join-file /run/secrets/join --roles control-plane,worker
  # Find the cluster on the LAN
  troupe join --discover --discovery-secret-file /etc/troupe/discovery.secret)");
  return [=]() -> std::optional<int> {
    if (!*command) return std::nullopt;
    if (actors::cluster::is_first_process())
      return complain("the container would stop when this command returns; use 'troupe node --join TOKEN' instead");
    return run_join(plan_join(*command, *given));
  };
}

} // namespace troupe::tools

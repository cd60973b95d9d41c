#include "tools/troupe/restart_command.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/process/admin_kubeconfig.hpp"
#include "actors/process/data_dir_lock.hpp"
#include "actors/process/restart.hpp"
#include "net/process/fd.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/text/encoding.hpp"
#include "tools/inspect/problems.hpp"
#include "tools/local_cluster/current.hpp"
#include "tools/troupe/background.hpp"
#include "tools/troupe/flag_group.hpp"
#include "tools/troupe/openrc.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/service_unit.hpp"
#include "tools/troupe/start_check.hpp"
#include "tools/troupe/subcommands.hpp"
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <sys/file.h>
#include <sys/stat.h>
#include <thread>
#include <tuple>
#include <unistd.h>
#include <utility>

namespace troupe::tools {

using actors::cluster::load_instance, actors::cluster::running_in;

namespace {

struct restart_flags {
  std::string data_dir, config_file;
  bool force = false;
};

std::string resolved_directory(const std::string& path) {
  std::error_code failed;
  const auto resolved = std::filesystem::canonical(path, failed);
  return (failed ? std::filesystem::absolute(path, failed) : resolved).string();
}

/// Whether the process has the same binary or namespace as this one.
bool shares_proc_entry(pid_t pid, const std::string& entry) {
  struct stat theirs{}, ours{};
  return ::stat(fmt::format("/proc/{}/{}", pid, entry).c_str(), &theirs) == 0 &&
         ::stat(("/proc/self/" + entry).c_str(), &ours) == 0 && theirs.st_dev == ours.st_dev &&
         theirs.st_ino == ours.st_ino;
}

/// Waits until a run other than `previous_run` is ready. Returns the exit status.
int await_next_run(const net::owned::process& node, const std::string& data_dir, std::string_view previous_run,
                   const std::string& log) {
  const auto began = std::chrono::steady_clock::now();
  const auto waited = [&] { return std::chrono::steady_clock::now() - began; };
  policies::queueing::backoff delays(std::chrono::milliseconds(20), std::chrono::milliseconds(500));
  for (bool has_reported = false; waited() < std::chrono::minutes(1);) {
    const auto status = inspect::local_process_status(data_dir);
    if (status && api::bool_at(*status, {"ready"}) && api::string_at(*status, {"runID"}) != previous_run) {
      fmt::print("Node {} is ready.\n", unwrap(load_instance(data_dir)).node_name);
      return 0;
    }
    // With "detach: true" in its configuration file, the node continues in another process.
    if (node.wait(std::chrono::milliseconds(0)) && !running_in(data_dir))
      return complain("the node exited during startup; see " + log);
    if (waited() >= std::chrono::seconds(3) && !std::exchange(has_reported, true))
      complain("waiting up to a minute for the node to become ready; for the cause, see " + log);
    std::this_thread::sleep_for(delays.next());
  }
  complain("the node is running but not ready, and keeps trying; see 'troupe status' and " + log);
  return status_waiting;
}

std::string directory_to_restart(const restart_flags& flags) {
  if (!flags.data_dir.empty()) return flags.data_dir;
  if (!flags.config_file.empty()) return unwrap(data_dir_in_file(flags.config_file));
  const auto unit = find_service_unit(default_unit_name);
  if (!unit) return default_data_dir();
  const auto settings = adopt_settings(unit->command);
  if (!settings)
    throw command_error(fmt::format("the node was not restarted, because the settings of {} are invalid (see {}): {}",
                                    unit->name, service_settings_file, settings.error()));
  return settings->cluster.data_dir;
}

void require_own_node(const std::string& data_dir) {
  struct stat file{};
  const bool has_lock = ::stat((data_dir + "/lock").c_str(), &file) == 0;
  if (has_lock ? file.st_uid != ::geteuid() : errno == EACCES)
    throw command_error(fmt::format("the node in {} belongs to another user: run this command {}", data_dir,
                                    file.st_uid == 0 ? "with sudo" : "as that user"));
  // A start would create a new cluster in a directory that is empty or was reset.
  if (::access((data_dir + "/cluster.json").c_str(), F_OK) == 0 || actors::cluster::has_node_files(data_dir)) return;
  if (const auto pending = describe_pending_join(data_dir)) throw command_error(*pending);
  std::string advice = "start one with 'troupe up' or 'troupe join', or select one with --data-dir";
  if (::geteuid() != 0) advice += "; for root's node, use sudo";
  if (const auto local = local_cluster::current_cluster())
    advice = fmt::format("to restart the local cluster, run 'troupe cluster stop {0}' and 'troupe cluster start {0}'",
                         local->name);
  throw command_error(fmt::format("there is no node in {}; {}", data_dir, advice));
}

/// The node writes its lock file at each start. Unlike the time of modification, that of a status change also shows
/// that an older file was moved into place.
bool has_changed_since_start(const std::string& file, const std::string& data_dir) {
  struct stat settings{}, lock{};
  if (file.empty() || ::stat(file.c_str(), &settings) != 0) return false;
  if (::stat((data_dir + "/lock").c_str(), &lock) != 0) return true;
  return std::tie(settings.st_ctim.tv_sec, settings.st_ctim.tv_nsec) >=
         std::tie(lock.st_mtim.tv_sec, lock.st_mtim.tv_nsec);
}

error_or<> check_next_start(const node_command& command, const std::string& data_dir, bool force) {
  auto next = adopt_settings(command);
  if (!next) return failure(next.error());
  if (!is_same_directory(next->cluster.data_dir, data_dir))
    return failure("its settings select another data directory, " + next->cluster.data_dir);
  // A stopped node makes the other checks itself, and has nothing to lose.
  if (force || !running_in(data_dir)) return {};
  if (auto valid = settle_components(*next, false); !valid) return valid;
  if (const auto known = load_instance(data_dir)) {
    auto plan = plan_next_start(*next, *known);
    if (!plan) return failure(plan.error());
    // The node already runs with these settings, which an earlier release may have accepted.
    if (!has_changed_since_start(next->config_file, data_dir) &&
        !has_changed_since_start(service_settings_file, data_dir))
      for (const auto& error : std::exchange(plan->config_errors, {}))
        complain("warning: " + error.message);
    const auto& config = plan->config;
    const auto usable = plan->check().and_then([&] { return check_api_server_inputs(config, *next); });
    if (!usable) return failure(usable.error().message() + "; to restart anyway, pass --force");
    if (const auto runtime = config.container_runtime().selected();
        config.worker && runtime != known->container_runtime().selected())
      complain(fmt::format("warning: the runtime changes to {}, so the node will recreate its pods", runtime));
    warn_about_ignored_components(*next, config);
  }
  if (!next->kubeconfig.empty() && next->cluster.components().has(policies::cluster::component::apiserver))
    if (const auto usable = actors::cluster::prepare_kubeconfig(next->kubeconfig); !usable)
      return failure("cannot update --kubeconfig", usable.error());
  return check_input_files(*next);
}

int restart_running_node(const net::owned::process& node, const node_command& command, const std::string& data_dir) {
  std::error_code failed;
  const auto log = data_dir + "/troupe.log";
  const bool is_detached =
      std::filesystem::read_symlink(fmt::format("/proc/{}/fd/1", node.pid()), failed).string().starts_with(log);
  if (failed) complain(fmt::format("warning: cannot find the log of process {}: {}", node.pid(), failed.message()));
  const auto status = inspect::local_process_status(data_dir).value_or(api::json::object());
  if (api::bool_at(status, {"restarting"})) return complain("the node is being upgraded; try again afterwards");
  if (api::bool_at(status, {"restartsOnSignal"}) && node.signal(actors::cluster::restart_signal)) {
    const int result =
        await_next_run(node, data_dir, api::string_at(status, {"runID"}), is_detached ? log : "its output");
    if (result == 0 && !shares_proc_entry(running_in(data_dir).value_or(node.pid()), "exe"))
      complain("warning: the node runs another binary than this command; to change that, use 'troupe upgrade'");
    return result;
  }
  // A replacement would escape from the terminal, container or supervisor that runs this node.
  if (!is_detached)
    return complain(
        fmt::format("process {} does not respond, or runs a release that cannot restart on request. It is in "
                    "the foreground, so stop it with Ctrl+C or SIGTERM, and start it again",
                    node.pid()));
  if (!stop_process(node.pid(), data_dir)) return complain(fmt::format("process {} did not exit", node.pid()));
  return detach(data_dir, command.arguments);
}

/// Without this lock, a second command would take a restarting node for an unresponsive one, and stop it.
net::process::fd await_other_restarts(const std::string& data_dir) {
  net::process::fd directory(::open(data_dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const auto may_proceed = [&] { return ::flock(directory.number(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK; };
  if (may_proceed()) return directory;
  fmt::print(stderr, "Waiting for another restart to finish\n");
  // Any user who can read the directory can lock it, so the lock only delays a restart.
  if (!actors::cluster::await_lock_file(data_dir + "/lock", std::chrono::seconds(90), may_proceed))
    complain("warning: the other restart has not finished; continuing");
  return directory;
}

int run_restart(const restart_flags& flags) {
  const auto data_dir = resolved_directory(directory_to_restart(flags));
  require_own_node(data_dir);
  const auto restart_lock = await_other_restarts(data_dir);
  const auto pid = running_in(data_dir);
  const auto node = node_process(pid.value_or(0), data_dir);
  if (pid && (!node || !runs_on_this_host(*pid, data_dir)))
    return complain("the node runs in a container or a local cluster; restart the container, or run "
                    "'troupe cluster stop NAME' and 'troupe cluster start NAME'");
  const auto [command, unit] = find_next_command(data_dir, pid);
  if (!command) {
    const auto known = load_instance(data_dir);
    return complain(fmt::format("the node is stopped, and its last flags are unknown; start it with those flags and "
                                "'troupe {} --detach --data-dir {}'",
                                known && !known->founder ? "node" : "up", text::shell_word(data_dir)));
  }
  if (const auto valid = check_next_start(*command, data_dir, flags.force); !valid)
    return complain(fmt::format("{} was not restarted: {}", unit ? unit->name : "the node", valid.error()));
  fmt::print(stderr, "{} the node in {}\n", pid ? "Restarting" : "Starting", data_dir);
  if (unit) return restart_service(unit->name, data_dir);
  return node ? restart_running_node(*node, *command, data_dir) : detach(data_dir, command->arguments);
}

} // namespace

bool is_same_directory(const std::string& one, const std::string& other) {
  return resolved_directory(one) == resolved_directory(other);
}

bool runs_on_this_host(pid_t pid, const std::string& data_dir) {
  return node_process(pid, data_dir) && shares_proc_entry(pid, "ns/net");
}

next_command find_next_command(const std::string& data_dir, std::optional<pid_t> pid) {
  next_command out{pid ? unwrap(command_of_process(std::to_string(*pid))) : saved_command(data_dir)};
  out.unit = find_service_unit(out.command ? out.command->flag("--unit") : default_unit_name);
  if (out.unit) out.command = out.unit->command;
  return out;
}

int restart_service(const std::string& unit, const std::string& data_dir) {
  control_unit("restart", unit);
  const auto log = unit_log(unit);
  // Unlike systemd, OpenRC does not wait for the node to start.
  if (openrc::is_running())
    (void)actors::cluster::await_lock_file(data_dir + "/lock", std::chrono::minutes(1),
                                           [&] { return running_in(data_dir).has_value(); });
  const auto node = node_process(running_in(data_dir).value_or(0), data_dir);
  return node ? await_next_run(*node, data_dir, "", log) : complain("the node is not running; see " + log);
}

command_runner declare_restart(CLI::App& app) {
  const auto flags = std::make_shared<restart_flags>();
  auto* command = app.add_subcommand("restart", "Restart the node on this machine, and keep its pods running");
  const flag_group group(*command, "Options");
  group.add("--data-dir", "DIR", flags->data_dir, "Data directory of the node")
      ->check([](const std::string& path) { return path.empty() ? "the path is empty" : ""; })
      ->default_str(default_data_dir());
  group.add("--config", "FILE", flags->config_file, "YAML file that the node was started with; only data-dir is read");
  command->add_flag("--force", flags->force, "Check only the syntax of the settings, not their files and addresses");
  command->footer(
      "The node keeps its flags, and reads its --config file again. As a service, it also reads\n"
      "/etc/default/troupe. If the settings are invalid, the node keeps running. A stopped node is started.\n"
      "The exit status is 3 if the node is running but not yet ready.\n\n"
      "Examples:\n  troupe restart\n  troupe restart --data-dir /var/lib/troupe-test");
  return [=]() -> std::optional<int> {
    if (!*command) return std::nullopt;
    return run_restart(*flags);
  };
}

} // namespace troupe::tools

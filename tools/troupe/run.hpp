#pragma once
#include "actors/process/process.hpp"
#include "net/owned/process.hpp"
#include "tools/troupe/join_wait.hpp"
#include "tools/troupe/settings.hpp"
#include <chrono>
#include <csignal>
#include <string>
#include <sys/types.h>
#include <vector>

namespace troupe::actors::cluster {
struct process_options;
}

/// How a process of a cluster is started and runs until it is told to end: what `troupe up` and `troupe node` share.
namespace troupe::tools {

/// Says on stderr why it does not go on; 1.
int complain(const std::string& what);
/// Also tells the program that started this one in the background. Returns 0 if the node was stopped on request.
int fail(const start_settings& settings, const std::string& why);
/// Fails if this user cannot start a node with these settings on this machine.
[[nodiscard]] error_or<> check_can_start(const start_settings& settings);

/// Returns lines that list the node's components and what is disabled, unless they are the defaults of its roles.
[[nodiscard]] std::string placement_lines(const actors::cluster::cluster_config& config);

/// Also ignores SIGPIPE. Call this before any thread starts, so that only the main thread receives the signals.
[[nodiscard]] sigset_t block_signals(std::initializer_list<int> numbers);

/// Sends the log to stderr, as loud as the settings say.
void set_up_logging(const start_settings& settings);

[[nodiscard]] actors::cluster::process_options process_options_of(const start_settings& settings);

/// Reports why a node cannot start, and returns the exit status. If the node was removed, also stops its pods.
int turned_away(const start_settings& settings, const std::string& why);

/// Takes the lock of the data directory, checks in with the cluster, starts the assigned components and runs until a
/// signal ends them; the exit status.
/// `began` is when the program was called, for telling how long it took.
[[nodiscard]] int run_member(start_settings settings, actors::cluster::cluster_config saved,
                             std::chrono::steady_clock::time_point began);

/// Completes `settings.cluster` with the components that this start will have. Fails if the node cannot start.
[[nodiscard]] error_or<> settle_components(start_settings& settings, bool joins);
/// Prints a warning if --roles or --components differs from what the cluster has assigned to the node.
void warn_about_ignored_components(const start_settings& settings, const actors::cluster::cluster_config& config);
/// Returns the join token from the flags, or else searches the LAN for the cluster. Throws a `command_error`.
[[nodiscard]] std::string join_string_of(const start_settings& settings, join_wait& wait);
/// Whether a member must join again, because its certificate has expired or was revoked.
[[nodiscard]] bool needs_new_token(const start_settings& settings, const actors::cluster::cluster_config& known);
/// Makes the node a member without starting it.
[[nodiscard]] error_or<actors::cluster::cluster_config> join_now(const start_settings& settings, join_wait& wait);

/// `troupe up`: starts the cluster's first node and runs until a signal ends it; the exit status. `arguments` are those
/// of the program, to start it again in the background.
[[nodiscard]] int run_up(start_settings settings, const std::vector<std::string>& arguments);

/// `troupe node`: joins a cluster if the data directory belongs to none yet, and runs this node until a signal ends it.
int run_node(start_settings settings, const std::vector<std::string>& arguments);

/// `troupe service`: starts whatever belongs into the data directory and runs until a signal ends it; the exit status.
/// A node that was started by hand ends, and its containers run on in this one's care.
[[nodiscard]] int run_service(start_settings settings, const std::vector<std::string>& arguments);

/// Tells systemd to stop the unit that runs the node of an instance, if one does; waits for its end.
void stop_unit(const std::string& instance);

/// Returns the process if it holds the lock of the data directory.
[[nodiscard]] std::optional<net::owned::process> node_process(pid_t pid, const std::string& data_dir);
/// Stops the process if it still holds the lock of the data directory, with SIGKILL if necessary. False if it remains.
[[nodiscard]] bool stop_process(pid_t pid, const std::string& data_dir);

} // namespace troupe::tools

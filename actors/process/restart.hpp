#pragma once
#include <csignal>
#include <string>
#include <utility>
#include <vector>

namespace troupe::actors::cluster {

inline constexpr const char* discovery_variable = "TROUPE_DISCOVERY_SECRET";

/// `troupe restart` sends this signal. It would kill a node whose status lacks "restartsOnSignal".
inline constexpr int restart_signal = SIGUSR2;

/// Restarts a node by replacing its process image. The process ID stays, so systemd notices nothing, and containers
/// keep running.
class restarter {
public:
  /// Must run before the start removes the discovery secret and systemd's socket from the environment.
  restarter();
  /// Returns only on failure, with the exit status. Unless `ready_fd` is -1, the new image reports to it.
  [[nodiscard]] int restart(int ready_fd, const char* binary = "/proc/self/exe") const;

private:
  std::vector<std::pair<const char*, std::string>> variables_;
};

/// Splits /proc/self/cmdline, and drops the arguments that only the first start needs: those for joining, and the pipe
/// to the waiting parent.
[[nodiscard]] std::vector<std::string> arguments_to_start_again(std::string_view command_line);
/// The same for this process.
[[nodiscard]] std::vector<std::string> own_restart_arguments();

/// Returns the arguments for the background process, without --detach and the join flags.
[[nodiscard]] std::vector<std::string> arguments_to_stay(const std::vector<std::string>& arguments);

} // namespace troupe::actors::cluster

#pragma once
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/embedded/io_thread.hpp"
#include "net/owned/process.hpp"

namespace troupe::actors::runtime {

/// How long to wait for processes to exit after SIGKILL.
inline constexpr std::chrono::seconds kill_timeout{5};

/// Start time of a process in clock ticks since boot; 0 if it does not exist.
[[nodiscard]] std::uint64_t start_ticks(std::uint32_t pid);
/// True if the process is the one that had that start time and still runs.
[[nodiscard]] bool is_running(std::uint32_t pid, std::uint64_t ticks);
/// The process with that PID and start time, if it still runs.
[[nodiscard]] std::optional<net::owned::process> running_process(std::uint32_t pid, std::uint64_t ticks);
/// Signals it if it still is that process; false if it is gone.
bool signal_process(std::uint32_t pid, std::uint64_t ticks, int number);
/// False if the process has not called exec since it was forked.
[[nodiscard]] bool has_executed(std::uint32_t pid);
[[nodiscard]] bool is_runc_init(std::uint32_t pid);
/// Waits until the init process has executed the container's command or has exited. `runc start` returns earlier,
/// and a signal in between would reach Go's handlers, which exit with code 2. Returns false after a timeout.
[[nodiscard]] bool wait_for_exec(std::uint32_t pid, std::uint64_t ticks, bool is_crun);
/// Sends SIGKILL and waits up to `kill_timeout`, because a process keeps its cgroup and its files until it has exited.
void kill_and_wait(const net::owned::process& process);

/// Reports the IDs of containers that exit and of sandboxes that break, on the I/O thread.
///
/// conmon writes a file for each exit. In case conmon is killed, the container's process is watched too. So is
/// conmon's, because the container may exit while conmon is dying.
class exit_watcher {
public:
  explicit exit_watcher(std::shared_ptr<io_thread> io) : io_(std::move(io)) {}

  /// Remembers a process that recovery has found, until `start`.
  void adopt(const std::string& id, std::uint32_t pid) { adopted_.emplace_back(id, pid); }
  /// Call this once, before any worker thread calls `watch`.
  void start(const std::string& directory, std::function<void(std::string)> ended, const health::reporter& problems);
  /// Does nothing for PID 0.
  void watch(const std::string& id, std::uint32_t pid) const;

private:
  std::shared_ptr<io_thread> io_;
  std::function<void(std::string)> ended_;
  std::vector<std::pair<std::string, std::uint32_t>> adopted_;
};

} // namespace troupe::actors::runtime

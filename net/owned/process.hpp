#pragma once
#include "net/process/process.hpp"
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace troupe::net::owned {

/// A pidfd of a process that was shown to belong to this instance. It never refers to a later process with that PID.
class process {
public:
  /// Opens the pidfd first and calls `is_ours` afterwards, so the process that is checked is the one that gets signals.
  /// Empty if there is no such process, if the PID is not positive, or if the check fails.
  [[nodiscard]] static std::optional<process> verified(std::int64_t pid, const std::function<bool()>& is_ours);
  /// The same for many PIDs: those that `list` returns both before and after their pidfds are opened. Calls `use` for
  /// each, with few descriptors open at a time.
  static void for_each(const std::function<std::vector<int>()>& list, const std::function<void(const process&)>& use);

  [[nodiscard]] int pid() const noexcept { return pid_; }
  /// False if the process is gone.
  bool signal(int number) const;
  /// Waits for the process to exit; false if it still runs after the timeout.
  bool wait(std::chrono::milliseconds timeout) const;

private:
  process(int pid, net::process::fd handle) : pid_(pid), handle_(std::move(handle)) {}

  int pid_;
  net::process::fd handle_;
};

/// Signals a child of this process. False if the PID is not that of an unreaped child.
bool signal_child(const net::process::child& child, int number);

/// Sends SIGKILL to the processes that `list` returns until it returns no more. False if some remain after the timeout.
bool kill_all(const std::function<std::vector<int>()>& list, std::chrono::milliseconds timeout);

/// The PIDs whose command line satisfies `matches`. Each argument in it ends with a NUL byte.
[[nodiscard]] std::vector<int> find_processes(const std::function<bool(const std::string&)>& matches);

} // namespace troupe::net::owned

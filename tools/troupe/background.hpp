#pragma once
#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

/// How `--detach` starts a node in the background, and what the two programs tell each other: lines on a pipe, whose
/// last word is "ok", "later" or the reason why not.
namespace troupe::tools {

/// Exit statuses of `troupe up` and `troupe node` beside 0 and 1; docs/guide/configuration.md tells them to users.
inline constexpr int status_waiting = 3, status_removed = 4;

/// Starts this program again in a session of its own, waits until it is ready or waits for other nodes, and tells what
/// it says; the exit status.
[[nodiscard]] int detach(const std::string& data_dir, const std::vector<std::string>& arguments);
/// Like `detach`, but does not load the binary again. It also returns in the child, with the result of `run_child`.
/// The caller must have a single thread, and no secrets in its arguments.
[[nodiscard]] int fork_detached(const std::string& data_dir, const std::function<int(int ready_fd)>& run_child);

/// Continues in a child process that writes to the node's log, and calls `in_child` there. The foreground process then
/// prints `message` and exits with `status_waiting`. The caller must have a single thread. Throws a `command_error`.
void continue_in_background(const std::string& data_dir, const std::string& message,
                            const std::function<void()>& in_child);
/// Tells the user that a node keeps trying, where its log is, and how to stop it.
[[nodiscard]] std::string background_hint(const std::string& data_dir);

/// The end of the pipe in the program in the background. Without one (-1) nothing is said.
class starter {
public:
  explicit starter(int fd) noexcept : fd_(fd) {}
  [[nodiscard]] bool listens() const noexcept { return fd_ >= 0; }
  /// What the user reads at once.
  void note(std::string_view text) const;
  /// Last words.
  void ready(const std::string& text) { last("ok\n" + text); }
  void later(const std::string& text) { last("later\n" + text); }
  void failed(const std::string& why) { last(why); }

private:
  void last(std::string_view text);
  int fd_;
};

/// What a node that is not ready yet tells whom, as time goes by.
class patience {
public:
  /// `missing` is what it waits for now; empty: not for other nodes. Logs, and tells the starter; after some twenty
  /// seconds it lets the starter go.
  void look(std::chrono::steady_clock::duration waited, const std::string& missing, starter& to,
            const std::string& data_dir);
  /// Whether who started the node need not wait any longer for one that waits for others.
  [[nodiscard]] static bool is_over(std::chrono::steady_clock::duration waited) noexcept;

private:
  std::string said_;
};

/// systemd, or whoever else started this program as a service and hears on a socket how it gets on (sd_notify(3)).
class service_manager {
public:
  /// Takes the socket out of the environment: what this program starts must not speak for it.
  [[nodiscard]] static service_manager of_this_process();
  /// Leaves the socket in the environment, for a later call of `of_this_process`.
  [[nodiscard]] static service_manager borrowed();
  /// An empty name: nobody listens.
  explicit service_manager(std::string socket) : socket_(std::move(socket)) {}

  /// The start is over; `status` is what `systemctl status` shows. Said again only when it is another one.
  void ready(std::string_view status);
  [[nodiscard]] const std::string& socket_name() const noexcept { return socket_; }

private:
  std::string socket_, said_;
};

} // namespace troupe::tools

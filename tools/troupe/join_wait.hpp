#pragma once
#include "actors/process/data_dir_lock.hpp"
#include "tools/troupe/settings.hpp"
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe::tools {

/// Lets a host wait for a cluster that does not respond yet, because hosts boot in any order.
class join_wait {
public:
  enum class caller : std::uint8_t {
    command, ///< `troupe join` waits in the foreground, and starts the node later.
    node,    ///< The process becomes the node, so it holds the data directory's lock and obeys `--detach`.
  };
  join_wait(const start_settings& settings, caller from);

  /// Call this after each failed attempt. It reports the cause, and returns whether to try again. With `--detach`, a
  /// later call returns only in a background process. Throws a `command_error`.
  bool operator()(const std::string& cause);

private:
  using clock = std::chrono::steady_clock;

  /// Lets the user's shell or the boot continue.
  void release_starter();
  void take_lock();

  std::string data_dir_;
  std::chrono::seconds limit_;
  caller caller_;
  bool detaches_, is_released_ = false;
  clock::time_point began_ = clock::now();
  clock::duration next_report_;
  std::optional<actors::cluster::data_dir_lock> lock_;
};

/// Returns a sentence with the next step if the process in the data directory is waiting to join.
[[nodiscard]] std::optional<std::string> describe_pending_join(const std::string& data_dir);

} // namespace troupe::tools

#pragma once
#include "actors/framework/base/response.hpp"
#include "net/process/companion.hpp"

namespace troupe::actors::kubelet {

/// Freezes cgroups. A separate process thaws them at the timeout, when this object is destroyed, or when this process
/// dies. The constructor and the destructor block.
class cgroup_freeze {
public:
  /// Starts to freeze the cgroups, or throws a `command_error`. `files` come from `freezer_file`.
  cgroup_freeze(std::vector<std::string> files, std::chrono::milliseconds timeout);

  /// Throws a `command_error` unless all processes stop in time. It polls, because cgroup v1 has no event for that.
  task<> wait_until_frozen(actor_core& self) const;
  /// Whether the freeze still holds after `wait_until_frozen`. A cgroup that was removed counts as frozen.
  [[nodiscard]] bool is_frozen() const;
  /// Does nothing if the cgroup is gone.
  static void thaw(const std::string& file);

private:
  std::vector<std::string> files_;
  std::chrono::steady_clock::time_point deadline_;
  std::unique_ptr<net::process::companion> watchdog_;
};

} // namespace troupe::actors::kubelet

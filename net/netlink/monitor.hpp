#pragma once
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <memory>
#include <string>
#include <thread>

namespace troupe::net::netlink {

/// Returns a socket that becomes readable when an interface, an address or a route changes.
[[nodiscard]] error_or<process::fd> subscribe_to_changes();
/// Empties that socket without blocking, and returns whether it had any notifications.
bool take_changes(int subscription);

/// Watches interfaces, addresses and routes of the network namespace of the thread that starts it, on a
/// thread of its own.
class monitor {
public:
  /// Calls `changed` on that thread after changes, once for those that come together. What has changed is not told:
  /// the kernel drops word of some changes, so that only a look at the whole is sure.
  [[nodiscard]] static error_or<std::unique_ptr<monitor>> start(std::function<void()> changed);
  /// After this `changed` is not called any more.
  ~monitor();
  monitor(const monitor&) = delete;
  monitor& operator=(const monitor&) = delete;

private:
  monitor(int socket, int stop, std::function<void()> changed);
  void run();
  int socket_, stop_;
  std::function<void()> changed_;
  std::thread thread_;
};

} // namespace troupe::net::netlink

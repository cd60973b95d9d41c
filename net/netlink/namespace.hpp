#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <functional>
#include <map>
#include <string>

/// Namespaces that live on as files, without a process in them.
namespace troupe::net::netlink {

struct namespace_request {
  std::string net, ipc, uts; ///< files that will pin them; empty: not made
  /// Of a new user namespace, which then owns the others; its users and groups 0 to 65535 are those of the machine from
  /// `first_user` on.
  std::string user;
  std::int64_t first_user = 0;
  std::string hostname;      ///< of the new uts namespace
  std::map<std::string, std::string> sysctls; ///< "net.ipv4.ip_forward" and the like, set inside
};

/// Makes the namespaces, with the loopback interface up, and pins each by a bind mount. On failure nothing is left.
[[nodiscard]] error_or<> make_namespaces(const namespace_request& request);

/// Pins the namespace that `source` pins at a second path. As with `ip netns`, the directory becomes a shared mount.
[[nodiscard]] error_or<> pin_shared(const std::string& source, const std::string& path);

/// Unmounts and removes a pinned file; fine if it is not there.
[[nodiscard]] error_or<> unpin(const std::string& path);

/// True if the file pins a namespace now: not after a reboot.
[[nodiscard]] bool is_pinned(const std::string& path);

/// Runs `work` on a thread of its own that is in the network namespace pinned by `path`.
[[nodiscard]] error_or<> in_network(const std::string& path, const std::function<void()>& work);

} // namespace troupe::net::netlink

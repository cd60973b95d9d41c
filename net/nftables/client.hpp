#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>

namespace troupe::net::nftables {

/// Programs nftables in the network namespace of the calling thread. Each call runs `nft` as a child process, because
/// libnftables is not safe inside a server: it aborts when its socket is above descriptor 1023, and it calls exit()
/// after netlink errors.
class client {
public:
  /// Runs commands as one transaction: all of them take effect, or none and the error says why. Returns their output.
  /// Blocks for a few milliseconds, plus about 1 ms per 50 elements.
  [[nodiscard]] error_or<std::string> run(const std::string& commands);
  /// Runs an incremental change of the caller's own table. It does not advance `generation`, so it does not make this
  /// process list and check the ruleset again.
  [[nodiscard]] error_or<std::string> update(const std::string& commands);
  /// All rules of all tables, with the handles by which they can be deleted. Set elements are omitted. Only this
  /// listing skips reading them, which takes seconds when there are many Services.
  [[nodiscard]] error_or<std::string> list_rules();
};

/// Whether this thread may program the packet filter: it has CAP_NET_ADMIN.
[[nodiscard]] bool permitted() noexcept;

/// A number that the kernel changes with every change of nftables' rules in the calling thread's network namespace: who
/// remembers it need not list them again. It ignores calls of `client::update`. 0: not known.
[[nodiscard]] std::uint32_t generation();

} // namespace troupe::net::nftables

#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>
#include <sys/types.h>
#include <vector>

namespace troupe::tools {

struct planned_listener {
  std::string name; ///< For messages, such as "the etcd API"
  std::string address;
  std::uint16_t port = 0; ///< 0 selects any free port.
};

/// Checks that all listeners can be opened together once the process `node` has closed its sockets.
[[nodiscard]] error_or<> check_planned_listeners(const std::vector<planned_listener>& listeners, pid_t node);

} // namespace troupe::tools

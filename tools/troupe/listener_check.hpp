#pragma once
#include "policies/framework/listeners.hpp"
#include <sys/types.h>

namespace troupe::tools {

/// Checks that this host lets the listener open once the process `node` has closed its sockets.
[[nodiscard]] error_or<> check_can_listen(const policies::planned_listener& listener, pid_t node);

} // namespace troupe::tools

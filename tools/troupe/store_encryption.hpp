#pragma once
#include "tools/client/api_client.hpp"

namespace troupe::tools {

/// Rewrites all encrypted objects with a new key. Does nothing if encryption is disabled. Throws a `command_error`.
void reencrypt(api_client& cluster);

} // namespace troupe::tools

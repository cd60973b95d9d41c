#pragma once
#include "policies/text/error.hpp"
#include <string_view>
#include <string>

namespace troupe::net::nftables {

/// Removes the instance's table and cuts from the kernel; fine if there are none. Blocks.
[[nodiscard]] error_or<> purge(std::string_view instance);

} // namespace troupe::net::nftables

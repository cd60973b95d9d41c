#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::metrics {

/// Returns the listening sockets in the text of `/proc/net/tcp` and `/proc/net/tcp6`, as "0.0.0.0:80" or "[::1]:80".
[[nodiscard]] std::vector<std::string> parse_listeners(std::string_view table);

} // namespace troupe::policies::metrics

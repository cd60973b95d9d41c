#pragma once
#include "net/haproxy/configuration.hpp"
#include <optional>

namespace troupe::net::haproxy {

/// Commands of HAProxy's runtime API.
struct server_commands {
  std::vector<std::string> needed;   ///< so that requests go to the table's endpoints and to no others; new ones first
  std::vector<std::string> clean_up; ///< they fail for a server that still has connections, which does no harm
};

/// By the answer to "show servers state"; nothing if that is not understood.
[[nodiscard]] std::optional<server_commands> commands_for_servers(const routing_table& table, std::string_view state);

} // namespace troupe::net::haproxy

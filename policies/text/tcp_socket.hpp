#pragma once
#include "policies/text/ip.hpp"
#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::text {

/// The values are the kernel's. Other states have no name here.
enum class tcp_state : std::uint8_t { unknown = 0, established = 0x01, listening = 0x0A };

struct tcp_socket {
  ip_address address; ///< The local address. An IPv4-mapped address is converted to IPv4.
  std::uint16_t port = 0;
  tcp_state state = tcp_state::unknown;
  std::uint32_t uid = 0;
  std::uint64_t inode = 0;
};

/// Parses a line of `/proc/net/tcp` or `/proc/net/tcp6`. Returns nothing for the header and for a malformed line.
[[nodiscard]] std::optional<tcp_socket> parse_tcp_socket(std::string_view line);

} // namespace troupe::text

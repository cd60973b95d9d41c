#pragma once
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <optional>
#include <string>
#include <string_view>

namespace troupe::policies::cel {

/// The 4 or 16 bytes of an address. Numbers of IPv4 may have leading zeros only if `lenient`.
[[nodiscard]] std::optional<std::string> parse_address(std::string_view text, bool lenient = false);
/// The bytes of the address as it is written, and one more for the length of the prefix.
[[nodiscard]] std::optional<std::string> parse_prefix(std::string_view text, bool lenient = false);
[[nodiscard]] text::ip_address address_from(std::string_view bytes);
/// As RFC 5952 has it.
[[nodiscard]] std::string address_text(std::string_view bytes);
[[nodiscard]] std::string prefix_text(std::string_view bytes);

/// Views of the text, still escaped.
struct url {
  std::string_view scheme, host, hostname, port, path, query;
};

/// An absolute URL or an absolute path, as Go's `url.ParseRequestURI`, whose words the error is in.
[[nodiscard]] error_or<url> parse_url(std::string_view text);

} // namespace troupe::policies::cel

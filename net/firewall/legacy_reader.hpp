#pragma once
#include "net/firewall/filter.hpp"

namespace troupe::net::firewall {

/// Parses the output of `iptables-legacy -S`.
[[nodiscard]] filter parse_legacy_filter(ip_family family, std::string_view listing);

} // namespace troupe::net::firewall

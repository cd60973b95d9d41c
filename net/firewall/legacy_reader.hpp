#pragma once
#include "net/firewall/filter.hpp"

namespace troupe::net::firewall {

/// Parses the output of `iptables-legacy -t TABLE -S`.
[[nodiscard]] filter parse_legacy_filter(ip_family family, std::string_view listing, std::string table = "filter");

} // namespace troupe::net::firewall

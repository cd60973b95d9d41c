#pragma once
#include <cstdint>

namespace troupe::net::firewall {

/// The values of --firewall-edits: which firewalls get accept rules for pod traffic.
enum class edit_scope : std::uint8_t { none, recognized, all };

} // namespace troupe::net::firewall

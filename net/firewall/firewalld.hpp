#pragma once
#include "net/firewall/traffic.hpp"
#include "policies/text/error.hpp"

/// Changes the runtime configuration of firewalld over D-Bus. A permanent change would need a reload, which discards
/// the runtime changes of others. Both functions block.
namespace troupe::net::firewall {

/// Makes the pod CIDRs sources of the zone "trusted". Adds the pods' bridge to the zone of the uplink, so that other
/// nodes reach the pods. Leaves alone what already has a zone. Returns whether it changed anything.
[[nodiscard]] error_or<bool> register_with_firewalld(const cluster_traffic& traffic);

/// Undoes that, unless the administrator has made it permanent.
[[nodiscard]] error_or<bool> deregister_from_firewalld(const cluster_traffic& traffic);

} // namespace troupe::net::firewall

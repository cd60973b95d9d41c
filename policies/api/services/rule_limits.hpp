#pragma once
#include "policies/api/views/networking_v1.hpp"
#include <algorithm>

/// Limits on lists whose lengths multiply in the rules of every node. Kubernetes has no such limits.
namespace troupe::policies::services {

inline constexpr std::size_t network_product_max = 10'000;

/// Counts the peer and port combinations that one ingress or egress rule of a NetworkPolicy expands to. Address blocks
/// count only with named ports, because they share one rule for all numbered ports.
[[nodiscard]] inline std::size_t policy_rule_combinations(api::list_view<networkingv1::network_policy_peer> peers,
                                                          api::list_view<networkingv1::network_policy_port> ports) {
  std::size_t selectors = 0, blocks = 0, named_ports = 0;
  for (const auto peer : peers)
    if (const auto block = peer.ip_block())
      blocks += 1 + block.except().size();
    else
      ++selectors;
  for (const auto entry : ports)
    if (const auto port = entry.port(); port && port->is_string()) ++named_ports;
  return selectors * std::max<std::size_t>(1, ports.size()) + blocks * named_ports;
}

} // namespace troupe::policies::services

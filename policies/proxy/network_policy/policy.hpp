#pragma once
#include "policies/api/selector.hpp"
#include "policies/api/views/networking_v1.hpp"
#include "policies/proxy/interface/ruleset.hpp"
#include <string>

namespace troupe::policies::network_policy {

/// Pods of one namespace, or of those that a selector chooses.
struct pod_selection {
  std::string ns; ///< empty: by `namespaces`
  api::label_selector namespaces, pods;
};

struct named_port {
  protocol transport = protocol::tcp;
  std::string name;
};

/// One entry of `ingress` or `egress`: allows each of its peers on each of its ports.
struct policy_rule {
  bool any_peer = false, any_port = false;
  std::vector<pod_selection> pods;
  std::vector<address_range> addresses; ///< of all blocks, without their exceptions
  std::map<protocol, std::vector<range>> ports;
  std::vector<named_port> named_ports;
};

/// A NetworkPolicy as it is meant.
struct policy {
  api::label_selector pods;
  /// By direction; nothing where the policy does not isolate.
  std::array<std::optional<std::vector<policy_rule>>, 2> rules;
  std::size_t skipped_rules = 0; ///< left out because they exceed `services::network_product_max`
};

/// A peer that cannot be understood allows nothing.
[[nodiscard]] policy read_policy(networkingv1::network_policy object);

} // namespace troupe::policies::network_policy

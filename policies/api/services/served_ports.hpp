#pragma once
#include "policies/api/services/port_protocol.hpp"
#include "policies/api/views/core_v1.hpp"
#include <set>

namespace troupe::policies::services {

/// The ports that one entry of `status.loadBalancer.ingress` serves. An entry that lists ports serves only those, so a
/// port that is added to a Service is not served at the address before its load balancer has agreed.
class served_ports {
public:
  /// The entry must outlive this object.
  explicit served_ports(corev1::load_balancer_ingress entry) : all_(entry.ports().empty()) {
    for (const auto port : entry.ports())
      if (port.error().value_or("").empty()) listed_.emplace(port.port(), port_protocol(port));
  }
  [[nodiscard]] bool contains(std::string_view protocol, std::int64_t port) const {
    return all_ || listed_.contains({port, protocol});
  }

private:
  bool all_;
  std::set<std::pair<std::int64_t, std::string_view>> listed_;
};

} // namespace troupe::policies::services

#pragma once
#include "policies/api/json.hpp"
#include <set>

namespace troupe::policies::services {

/// The ports that one entry of `status.loadBalancer.ingress` serves. An entry that lists ports serves only those, so a
/// port that is added to a Service is not served at the address before its load balancer has agreed.
class served_ports {
public:
  /// The entry must outlive this object.
  explicit served_ports(const api::json::value& entry) {
    auto* ports = api::array_at(entry, {"ports"});
    all_ = !ports || ports->empty();
    if (all_) return;
    for (auto& each : *ports)
      if (api::string_at(each, {"error"}).empty())
        listed_.emplace(api::int_at(each, {"port"}), api::string_at(each, {"protocol"}, "TCP"));
  }
  [[nodiscard]] bool contains(std::string_view protocol, std::int64_t port) const {
    return all_ || listed_.contains({port, protocol});
  }

private:
  bool all_ = true;
  std::set<std::pair<std::int64_t, std::string_view>> listed_;
};

} // namespace troupe::policies::services

#pragma once
#include "policies/dns/dns_clients.hpp"
#include <chrono>

namespace troupe::actors::dns {

/// The host's routes. They are cached briefly, so that a flood of rejected queries stays cheap.
class client_routes {
public:
  explicit client_routes(const text::ip_address& node_address) : node_address_(node_address) {}

  [[nodiscard]] const std::vector<policies::services::client_route>& at(std::chrono::steady_clock::time_point now);

private:
  text::ip_address node_address_;
  std::vector<policies::services::client_route> routes_;
  std::chrono::steady_clock::time_point expiry_;
  std::string error_;
};

} // namespace troupe::actors::dns

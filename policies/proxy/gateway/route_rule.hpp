#pragma once
#include "policies/proxy/gateway/resolver.hpp"
#include "policies/proxy/interface/routing_table.hpp"

namespace troupe::policies::gateway {

/// One of `spec.rules` of a route.
struct route_rule {
  std::vector<http_routes::request_match> matches; ///< those that can be served
  http_routes::treatment own;
  std::vector<http_routes::treatment> of_backends; ///< `own` with the filters of each of `backendRefs`
  std::string complaint;                           ///< why it cannot be served as it is written; empty if it can
};

[[nodiscard]] route_rule read_rule(std::string_view route_kind, const json::value& rule);

} // namespace troupe::policies::gateway

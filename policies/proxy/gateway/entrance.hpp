#pragma once
#include "policies/api/time.hpp"
#include "policies/proxy/gateway/resolver.hpp"

/// How traffic gets to a Gateway. Each has a Service, which gives it addresses, and for each of its ports a node port.
/// The proxy of every node listens on these, so that Gateways with the same port are told apart.
namespace troupe::policies::gateway {

[[nodiscard]] api::object_key service_key(const api::object& gateway);

/// The Service as it should be. What others have added to the present one stays.
[[nodiscard]] json::object wanted_service(const resolved_gateway& gateway);

/// Where proxies listen for it; 0: it is not served.
[[nodiscard]] std::int64_t proxy_port(const resolved_gateway& gateway, const resolved_listener& listener);

/// Whether the load balancer has given addresses, but not for this port.
[[nodiscard]] bool balancer_lacks(const resolved_gateway& gateway, std::int64_t port);

/// Whether the Service is so new that its load balancer may be about to answer. Clients keep the first address that
/// they see, so the cluster IP must not stand in meanwhile.
[[nodiscard]] bool awaits_balancer(const resolved_gateway& gateway, api::time_point now);

/// The entries of `status.addresses`: those of the load balancer, or else the cluster IP.
[[nodiscard]] json::array addresses_of(const resolved_gateway& gateway, api::time_point now);

} // namespace troupe::policies::gateway

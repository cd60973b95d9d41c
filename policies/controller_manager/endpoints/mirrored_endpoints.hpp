#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

struct mirrored_endpoints_view {
  const api::object_table& services;
  const api::object_table& endpoints;
  const api::object_table& slices;
};

/// Copies Endpoints that somebody wrote for a service without a selector to EndpointSlices, which proxies and DNS read:
/// one slice for each address family and set of ports. Not those with the label
/// `endpointslice.kubernetes.io/skip-mirror`. `key` is that of the service and of the Endpoints.
[[nodiscard]] plan plan_mirrored_endpoints(const mirrored_endpoints_view& view, const api::object_key& key,
                                           api::time_point now);

} // namespace troupe::policies::controllers

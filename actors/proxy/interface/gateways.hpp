#pragma once
#include "actors/framework/controller/controller.hpp"
#include "policies/proxy/gateway/resolver.hpp"

namespace troupe::actors::ingress {

/// A resolver that judges Secrets as a TLS server would.
[[nodiscard]] policies::gateway::resolver gateway_resolver();

/// The types that the Gateway API needs followed; none while it is not installed.
[[nodiscard]] std::vector<api::group_resource> gateway_types(const policies::schema::registry& types);

/// The controller of the Gateway API: our class, the statuses, and a Service for each Gateway.
[[nodiscard]] controller::binding gateway_controller();

} // namespace troupe::actors::ingress

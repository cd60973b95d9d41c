#pragma once
#include "policies/framework/controller/plan.hpp"
#include "policies/proxy/gateway/resolver.hpp"

namespace troupe::policies::gateway {

/// The class that a cluster has as soon as it has the type.
[[nodiscard]] json::object own_class();

/// The writes that bring the statuses of our classes, Gateways and routes, and the Services of the Gateways, up to
/// date. None depends on another. Entries and conditions of other controllers stay as they are.
[[nodiscard]] controllers::batch reconcile(const resolution& resolved, api::time_point now);

/// The writes that leave the Gateway API to another controller: they delete the built-in class and the Services of our
/// Gateways, and remove our entries from the statuses of routes.
[[nodiscard]] controllers::batch withdraw(resolver& with, const cluster_view& view, api::time_point now);

} // namespace troupe::policies::gateway

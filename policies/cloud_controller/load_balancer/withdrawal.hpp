#pragma once
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::load_balancer {

/// Removes the addresses and the finalizer that the built-in load balancer gave a Service, so that another controller
/// can take over. Cloud controllers write the same fields, so the field manager decides which are ours.
[[nodiscard]] controllers::plan plan_withdrawal(const api::object& service);

} // namespace troupe::policies::load_balancer

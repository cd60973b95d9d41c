#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

/// Keeps the default FlowSchemas and PriorityLevelConfigurations there, and as they were made unless somebody has taken
/// one over. Tells each FlowSchema whether its level exists.
[[nodiscard]] plan plan_flow_configuration(const api::object_table& schemas, const api::object_table& levels,
                                           api::time_point now);

} // namespace troupe::policies::controllers

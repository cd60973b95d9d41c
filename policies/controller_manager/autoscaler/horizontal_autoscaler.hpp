#pragma once
#include "policies/controller_manager/autoscaler/horizontal_limits.hpp"
#include "policies/framework/controller/plan.hpp"
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::controllers {

/// What a look at a HorizontalPodAutoscaler comes to. The controller changes the scale first, if it shall, and tells
/// how that went; then it writes the status where it differs.
struct autoscaler_plan {
  json::object status;
  std::vector<event> events;
  std::int64_t current = 0;
  std::optional<std::int64_t> replicas; ///< to scale the target to
  std::string reason;                   ///< of that
};

/// One moment by two clocks.
struct look_time {
  api::time_point now{};    ///< UTC, which may jump
  api::time_point steady{}; ///< of a clock that nobody sets, from any begin: what the memory goes by
};

/// The target's scale could not be read.
[[nodiscard]] autoscaler_plan without_scale(const api::object_ptr& autoscaler, const std::string& error,
                                            api::time_point now);

/// `scale`: the target's, of autoscaling/v1. `rivals`: other autoscalers of the same pods, as "{name namespace}".
[[nodiscard]] autoscaler_plan plan_autoscaler(const api::object_ptr& autoscaler, const json::object& scale,
                                              const scaled_pods& target, const std::vector<std::string>& rivals,
                                              autoscaler_memory& memory, const autoscaler_config& config,
                                              const look_time& when);

/// The scale was changed as the plan said; or, with an error, it was not.
void scale_changed(autoscaler_plan& plan, const api::object_ptr& autoscaler, autoscaler_memory& memory,
                   const look_time& when);
void scale_not_changed(autoscaler_plan& plan, const api::object_ptr& autoscaler, const std::string& error,
                       api::time_point now);

} // namespace troupe::policies::controllers

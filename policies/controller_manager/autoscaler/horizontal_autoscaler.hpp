#pragma once
#include "policies/api/json.hpp"
#include "policies/api/views/autoscaling_v2.hpp"
#include "policies/controller_manager/autoscaler/horizontal_replicas.hpp"
#include "policies/framework/controller/plan.hpp"
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::controllers {

namespace json = boost::json;

using autoscaler_spec = autoscalingv2::horizontal_pod_autoscaler_spec;

/// What a controller remembers of one autoscaler. It is gone with the process, as in Kubernetes. Its times are those of
/// a clock that never jumps.
struct autoscaler_memory {
  struct entry {
    api::time_point at{};
    std::int64_t replicas = 0;
  };
  std::vector<entry> recommendations; ///< what metrics asked for, before any limit
  std::vector<entry> added, removed;  ///< changes that were made, by number of replicas

  /// Notes a change of the target's scale, if the autoscaler has rules that ask for it.
  void scaled(autoscaler_spec spec, std::int64_t before, std::int64_t after, api::time_point now);
};

/// A number of replicas within all limits, and what the conditions say of them.
struct limited_replicas {
  std::int64_t replicas = 0;
  std::string_view able_reason, able_message; ///< of AbleToScale
  bool limited = false;
  std::string_view limit_reason, limit_message; ///< of ScalingLimited
};

/// Holds a recommendation within the autoscaler's bounds, its stabilization windows and its rates, and remembers it.
[[nodiscard]] limited_replicas limit_replicas(autoscaler_spec spec, autoscaler_memory& memory, std::int64_t current,
                                              std::int64_t wanted, const autoscaler_config& config,
                                              api::time_point now);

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

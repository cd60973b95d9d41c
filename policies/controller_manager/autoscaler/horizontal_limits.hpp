#pragma once
#include "policies/api/json.hpp"
#include "policies/api/views/autoscaling_v2.hpp"
#include "policies/controller_manager/autoscaler/horizontal_replicas.hpp"
#include <optional>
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

} // namespace troupe::policies::controllers

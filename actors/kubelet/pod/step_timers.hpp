#pragma once
#include "actors/framework/load/recorder.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "policies/kubelet/pod/container_waits.hpp"
#include <map>

namespace troupe::actors::kubelet {

namespace pod_steps = policies::inspection::pod_steps;

/// Lets `troupe inspect top` name a slow step of a container. `image` is set for a pull.
[[nodiscard]] pod_step_timer time_step(const pod_context& context, std::string_view step, std::string_view container,
                                       std::string_view image = {});

/// Times the steps that the state of a pod's containers shows.
class wait_timers {
public:
  void update(const pod_context& context);

private:
  std::map<policies::node::container_wait_reason, pod_step_timer> running_;
};

} // namespace troupe::actors::kubelet

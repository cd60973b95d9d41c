#pragma once
#include "actors/framework/base/task.hpp"
#include "policies/kubelet/pod/pod_plan.hpp"

namespace troupe::actors::kubelet {

struct pod_state;

/// Takes one container from its image to its start. A failure becomes the container's waiting reason.
task<> start_container(pod_state& owner, policies::node::pod_plan::start planned);

} // namespace troupe::actors::kubelet

#pragma once
#include "actors/framework/base/task.hpp"
#include "policies/kubelet/pod/pod_plan.hpp"

namespace troupe::actors::kubelet {

class pod_claims;
class pod_containers;
class pod_context;
class pod_images;
class pod_sources;

/// The parts of a pod that the start of a container uses.
struct container_services {
  pod_sources& sources;
  pod_images& images;
  pod_claims& claims;
  pod_containers& containers;
};

/// Takes one container from its image to its start. A failure becomes the container's waiting reason.
task<> start_container(pod_context& context, container_services services, policies::node::pod_plan::start planned);

} // namespace troupe::actors::kubelet

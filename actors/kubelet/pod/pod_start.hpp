#pragma once
#include "actors/framework/base/task.hpp"
#include "policies/kubelet/pod/pod_plan.hpp"

namespace troupe::actors::kubelet {

class pod_claims;
class pod_containers;
class pod_context;
class pod_eviction;
class pod_images;
class pod_resource_claims;
class pod_sandbox;
class pod_sources;
class pod_volumes;

/// The parts of a pod that its start uses.
struct start_services {
  pod_volumes& volumes;
  pod_resource_claims& resource_claims;
  pod_sandbox& sandbox;
  pod_eviction& eviction;
  pod_sources& sources;
  pod_images& images;
  pod_claims& claims;
  pod_containers& containers;
};

/// Subscribes the pod to the health of its devices from device plugins, if it requests any.
void watch_device_health(pod_context& context);

/// Takes a pod from its devices to its sandbox. A failure becomes an Event.
task<> start_sandbox(pod_context& context, const start_services& services);
/// Takes one container from its image to its start. A failure becomes the container's waiting reason.
task<> start_container(pod_context& context, const start_services& services, policies::node::pod_plan::start planned);

} // namespace troupe::actors::kubelet

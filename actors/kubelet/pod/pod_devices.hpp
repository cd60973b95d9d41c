#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/device_plugins.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include <string>

namespace troupe::actors::kubelet {

class pod_context;

/// Allocates the devices of device plugins to a pod. If that fails, rejects the pod and throws `sandbox_failure`.
task<> allocate_devices(pod_context& context);

/// Returns what device plugins and DRA drivers give to one container. Throws `request_error`.
task<device_grant> devices_of(pod_context& context, std::string container);

/// Adds `devices` to a container. A variable that the container sets itself keeps its value.
void add_devices(policies::node::container_inputs& inputs, const device_grant& devices);

} // namespace troupe::actors::kubelet

#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/sources.hpp"
#include "actors/runtime/interface/interface.hpp"
#include <string>

namespace troupe::actors::kubelet {

struct pod_state;

/// Makes sure that the node has the image of a container and those that it mounts, and returns the former. `sources`
/// holds the pull secrets. Throws `container_failure`.
task<runtime::image_info> ensure_images(pod_state& owner, std::string container, shared<found_objects> sources);

/// Changes the waiting reason ErrImagePull to ImagePullBackOff once users have had time to see it.
void show_pull_backoffs(pod_state& owner);

} // namespace troupe::actors::kubelet

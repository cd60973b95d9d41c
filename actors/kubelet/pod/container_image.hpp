#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/pod/pull_identity.hpp"
#include "actors/kubelet/sources.hpp"
#include "actors/runtime/interface/interface.hpp"
#include <map>
#include <string>

namespace troupe::actors::kubelet {

class pod_context;

/// Pulls the images of one pod's containers.
class pod_images {
public:
  explicit pod_images(pod_context& context) : context_(context) {}

  /// Makes sure that the node has the image of a container and those that it mounts, and returns the former. `sources`
  /// holds the pull secrets. Throws `container_failure`.
  task<runtime::image_info> ensure(std::string container, shared<found_objects> sources);
  /// Changes the waiting reason ErrImagePull to ImagePullBackOff once users have had time to see it.
  void show_pull_backoffs();
  /// Keeps a deleted pod from waiting for a registry.
  void abort_pulls() const;

private:
  pod_context& context_;
  std::map<std::string, std::string> failed_images_; ///< The last image whose pull failed, by container.
  pull_tokens tokens_;
};

} // namespace troupe::actors::kubelet

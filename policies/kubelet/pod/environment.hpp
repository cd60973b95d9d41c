#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/downward.hpp"
#include "policies/kubelet/pod/env_file.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::policies::node {

/// The objects that a pod refers to, as far as the kubelet has them.
struct object_source {
  std::function<api::object_ptr(std::string_view name)> config_map; ///< in the pod's namespace; null: there is none
  std::function<api::object_ptr(std::string_view name)> secret;
  std::vector<api::object_ptr> services; ///< of the pod's namespace, and default/kubernetes
  std::function<api::object_ptr(std::string_view name)> claim = nullptr;
  std::function<api::object_ptr(std::string_view name)> persistent_volume = nullptr;
  env_file_texts files = {}; ///< those that the container's variables come from
};

struct container_environment {
  std::vector<std::pair<std::string, std::string>> variables; ///< in order, each name once
  /// Texts of InvalidEnvironmentVariableNames events.
  std::vector<std::string> complaints;
};

/// The variables of a container: services, then envFrom, then env, with references resolved and $(NAME) expanded. The
/// error is the message of CreateContainerConfigError: `configmap "x" not found`,
/// `couldn't find key k in ConfigMap ns/x`.
[[nodiscard]] error_or<container_environment> environment_of(corev1::pod pod, corev1::container container,
                                                             const object_source& source, const pod_facts& facts);

} // namespace troupe::policies::node

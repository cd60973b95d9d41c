#pragma once
#include "policies/api/object.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/downward.hpp"
#include "policies/text/error.hpp"
#include <compare>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::policies::node {

// Variables from files that containers write (`env[].valueFrom.fileKeyRef`).

/// A file in an emptyDir volume of the pod.
struct env_file {
  std::string volume, path;
  friend auto operator<=>(const env_file&, const env_file&) = default;
};
/// What is in them; nothing for one that is not there.
using env_file_texts = std::map<env_file, std::optional<std::string>>;

/// The files that a container's variables come from, each once.
[[nodiscard]] std::vector<env_file> env_files_of(corev1::container container);

/// The value of a key in such a file; nothing if it has no such key. Each value is in single quotes, which may hold
/// several lines: KEY='value' # comment. The error names the line.
[[nodiscard]] error_or<std::optional<std::string>> value_in_env_file(std::string_view text, std::string_view key);

/// The value that a `fileKeyRef` stands for; nothing where it is optional and not there.
[[nodiscard]] error_or<std::optional<std::string>> value_of_file_key(corev1::file_key_selector reference,
                                                                     const env_file_texts& files);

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

/// Environment variables about services: WEB_SERVICE_HOST, WEB_SERVICE_PORT, WEB_SERVICE_PORT_HTTP and the links
/// WEB_PORT, WEB_PORT_80_TCP, _PROTO, _PORT, _ADDR. Headless and unassigned services give none. With `links` false only
/// default/kubernetes counts (enableServiceLinks). Order: by service name.
[[nodiscard]] std::vector<std::pair<std::string, std::string>>
service_variables(const std::vector<api::object_ptr>& services, std::string_view ns, bool links);

} // namespace troupe::policies::node

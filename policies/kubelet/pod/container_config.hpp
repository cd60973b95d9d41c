#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/node/node_memory.hpp"
#include "policies/kubelet/pod/downward.hpp"
#include "policies/kubelet/pod/pod_network.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::policies::node {

/// What was prepared for a container before its configuration is put together.
struct container_inputs {
  std::uint32_t attempt = 0;
  std::string image_ref;                   ///< id of the image on the node
  std::int64_t image_user = -1;            ///< numeric user of the image; -1: none or a name
  std::string image_user_name;             ///< where the image's user is a name
  std::vector<std::pair<std::string, std::string>> env;
  std::vector<oci::mount_point> mounts;    ///< volumes, /etc/hosts and the termination message file
  std::vector<oci::device> devices;        ///< volumes that are devices, and those that plugins give
  std::map<std::string, std::string> annotations; ///< from plugins, as the next one
  std::vector<std::string> cdi_devices;
  std::string log_path;
  std::string termination_message;         ///< file on the host
  node_memory memory;                      ///< of the node
  std::string target;                      ///< id of the container whose processes an ephemeral one sees
  std::string seccomp_dir;                 ///< where profiles of the type Localhost lie
  bool seccomp_default = false;            ///< A container without a profile gets RuntimeDefault.
};

/// The runtime's configuration of a container: command and arguments expanded, security contexts of pod and container
/// merged, resources as kernel numbers. The error is the message of CreateContainerConfigError.
[[nodiscard]] error_or<oci::container_config> container_config_of(corev1::pod pod, const container_ref& container,
                                                                  container_inputs inputs);

/// Resources of one container as kernel numbers.
[[nodiscard]] oci::resources container_limits(corev1::pod pod, corev1::container container, const node_memory& node);
/// Of the whole pod: limits only where every container has one.
[[nodiscard]] oci::resources pod_limits(corev1::pod pod);

/// Returns the container's profile, or else the pod's.
[[nodiscard]] corev1::seccomp_profile effective_seccomp_profile(corev1::pod pod, corev1::container container);

/// The path in the container at which its termination message lies.
[[nodiscard]] std::string termination_message_path(corev1::container container);

/// Group that owns the pod's volumes (securityContext.fsGroup); empty if none.
[[nodiscard]] std::optional<std::int64_t> volume_group(corev1::pod pod);

/// The runtime's configuration of a pod's sandbox.
[[nodiscard]] oci::sandbox_config sandbox_config_of(corev1::pod pod, std::uint32_t attempt, const cluster_dns& dns,
                                                    std::string_view logs_dir);

} // namespace troupe::policies::node

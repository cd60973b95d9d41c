#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/pod_network.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/runtime/interface/config.hpp"

namespace troupe::policies::node {

/// The runtime's configuration of a pod's sandbox.
[[nodiscard]] oci::sandbox_config sandbox_config_of(corev1::pod pod, std::uint32_t attempt, const cluster_dns& dns,
                                                    std::string_view logs_dir);

} // namespace troupe::policies::node

#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::node {

/// What is known of a pod beside its object when its containers are made.
struct pod_facts {
  std::vector<std::string> pod_ips, host_ips;
  /// The node's `status.allocatable`: what a container without a limit may use.
  api::resource_list allocatable = {};
};

/// Value of a downward API field: "metadata.name", "metadata.labels['app']", "status.podIP", "spec.nodeName", … and,
/// for volumes, whole "metadata.labels" and "metadata.annotations".
[[nodiscard]] error_or<std::string> field_value(corev1::pod pod, std::string_view field_path, const pod_facts& facts);

/// Value of "limits.cpu", "requests.memory", … of a container in units of `divisor` (zero counts as 1), rounded up.
[[nodiscard]] error_or<std::string> resource_value(corev1::container container, std::string_view resource,
                                                   api::quantity divisor, const pod_facts& facts,
                                                   api::resource_list pod_limits = {});

} // namespace troupe::policies::node

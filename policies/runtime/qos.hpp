#pragma once
#include "policies/runtime/interface/config.hpp"

namespace troupe::policies::oci {

using limits_by_cgroup = std::map<std::string, resources>;

/// Returns the settings of the cgroups above those of the running pods: the root gets `all_pods`, and each QoS class
/// gets the CPU shares that its pods request. Without them, the classes would share a busy CPU equally.
[[nodiscard]] limits_by_cgroup qos_limits(const limits_by_cgroup& pods, const resources& all_pods);

} // namespace troupe::policies::oci

#pragma once
#include "policies/api/views/core_v1.hpp"
#include <cstdint>

namespace troupe::policies::node {

/// The size in bytes of an emptyDir with medium Memory: the smallest of its sizeLimit, the pod's memory limit and the
/// node's allocatable memory. Zero stands for "no limit" in the argument and in the result.
[[nodiscard]] std::int64_t memory_volume_size(corev1::pod pod, std::int64_t size_limit, api::resource_list allocatable);

} // namespace troupe::policies::node

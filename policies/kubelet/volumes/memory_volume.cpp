#include "policies/kubelet/volumes/memory_volume.hpp"
#include "policies/api/quantity.hpp"
#include "policies/kubelet/pod/container_config.hpp"

namespace troupe::policies::node {

std::int64_t memory_volume_size(corev1::pod pod, std::int64_t size_limit, api::resource_list allocatable) {
  std::int64_t smallest = 0;
  for (auto limit : {size_limit, pod_limits(pod).memory_limit_bytes, allocatable["memory"].value()})
    if (limit > 0 && (smallest == 0 || limit < smallest)) smallest = limit;
  return smallest;
}

} // namespace troupe::policies::node

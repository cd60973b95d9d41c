#include "policies/kubelet/volumes/memory_volume.hpp"
#include "policies/api/quantity.hpp"
#include "policies/kubelet/pod/container_config.hpp"

namespace troupe::policies::node {

std::int64_t memory_volume_size(const api::object& pod, std::int64_t size_limit, const api::json::object& allocatable) {
  const auto of_node = api::quantity::parse(api::string_at(allocatable, {"memory"}));
  std::int64_t smallest = 0;
  for (auto limit : {size_limit, pod_limits(pod).memory_limit_bytes, of_node ? of_node->value() : 0})
    if (limit > 0 && (smallest == 0 || limit < smallest)) smallest = limit;
  return smallest;
}

} // namespace troupe::policies::node

#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

/// How long kubelets may use what they know of Secrets and ConfigMaps: the longer, the more nodes ask. Sizes overlap,
/// so that a node that comes and goes does not change all others.
class cache_time {
public:
  [[nodiscard]] std::int64_t seconds(std::size_t nodes);

private:
  std::size_t step_ = 0;
};

inline constexpr std::string_view ttl_annotation = "node.alpha.kubernetes.io/ttl";

/// Writes the time to the node's annotation.
[[nodiscard]] plan plan_node_ttl(const api::object_table& nodes, const api::object_key& key, cache_time& time);

} // namespace troupe::policies::controllers

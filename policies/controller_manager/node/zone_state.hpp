#pragma once
#include "policies/api/object.hpp"
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::policies::controllers {

/// How a failure zone is: by its nodes that are not ready.
enum class zone_state : std::uint8_t {
  normal,
  partly_disrupted, ///< more than two nodes and a share over the threshold: perhaps the network, not the nodes
  fully_disrupted,  ///< all of them
};
[[nodiscard]] std::string_view text(zone_state s) noexcept;

/// How fast pods are taken off nodes that are lost. Names and values are those of kube-controller-manager's flags;
/// rates are nodes a second in each zone.
struct eviction_rates {
  double node_eviction_rate = 0.1;
  double secondary_node_eviction_rate = 0.01; ///< of large zones that are partly disrupted
  double unhealthy_zone_threshold = 0.55;
  std::size_t large_cluster_size_threshold = 50; ///< up to this size, partly disrupted zones have no evictions
};

struct zone_census {
  std::size_t nodes = 0, unhealthy = 0;
};

/// Region and zone of a node by its labels, "west/a"; empty where it has neither.
[[nodiscard]] std::string zone_of(const api::object& node);
[[nodiscard]] zone_state judge_zone(const zone_census& zone, const eviction_rates& rates) noexcept;
/// Nodes a second; 0 for none.
[[nodiscard]] double eviction_rate(const zone_census& zone, zone_state s, const eviction_rates& rates) noexcept;

} // namespace troupe::policies::controllers

#pragma once
#include "policies/api/object.hpp"
#include "policies/controller_manager/node/node_lifecycle.hpp"
#include <cstddef>
#include <cstdint>
#include <map>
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

/// What one holder of the controllers' lease has seen of the nodes itself. The next one begins with nothing, and judges
/// nobody before it has watched for as long as a node may be silent.
struct node_watch {
  struct zone {
    zone_census census;
    zone_state state = zone_state::normal;
    double rate = 0;      ///< nodes a second
    api::time_point next; ///< when the next node may be given up
  };
  std::map<api::object_key, node_health> health;
  std::map<std::string, zone, std::less<>> zones;
  bool all_disrupted = false;           ///< nothing is evicted: more likely this observer is cut off
  std::optional<api::time_point> since; ///< when the watch began
  api::time_point last;                 ///< when it was used last

  /// Call it before every look. After a gap, because the process stood still or the clock was set, what was seen before
  /// says nothing of the nodes: the watch begins anew.
  void look(api::time_point now, const node_lifecycle_config& config);
  void begin_anew(api::time_point now);
};

/// Between two looks at all zones.
inline constexpr api::duration zones_period = std::chrono::seconds(5);

/// Gives up nodes that are not ready: adds the taint by which their pods are evicted (NoExecute, not-ready or
/// unreachable), each zone at its own rate. With all zones fully disrupted, nodes lose these taints, and when the first
/// node is back, all others have a full period of grace again. Nodes with the label
/// `node.kubernetes.io/exclude-disruption` do not count for their zone.
[[nodiscard]] plan plan_node_eviction(const node_lifecycle_view& view, const eviction_rates& rates, node_watch& watch,
                                      api::time_point now);

} // namespace troupe::policies::controllers

#pragma once
#include "policies/controller_manager/node/node_lifecycle.hpp"
#include "policies/controller_manager/node/zone_state.hpp"
#include <map>
#include <string>

namespace troupe::policies::controllers {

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

#include "policies/controller_manager/node/zone_state.hpp"
#include "policies/controller_manager/common/metadata.hpp"

namespace troupe::policies::controllers {

std::string_view text(zone_state s) noexcept {
  switch (s) {
  case zone_state::normal:
    return "Normal";
  case zone_state::partly_disrupted:
    return "PartialDisruption";
  case zone_state::fully_disrupted:
    return "FullDisruption";
  }
  return "";
}

std::string zone_of(const api::object& node) {
  auto label = [&](std::string_view name, std::string_view old) {
    auto value = label_of(node, name);
    return value.empty() ? label_of(node, old) : value;
  };
  auto region = label("topology.kubernetes.io/region", "failure-domain.beta.kubernetes.io/region");
  auto zone = label("topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone");
  if (region.empty() && zone.empty()) return {};
  return std::string(region) + "/" + std::string(zone);
}

zone_state judge_zone(const zone_census& zone, const eviction_rates& rates) noexcept {
  // Two lost nodes are no sign of a broken network, however small the zone is.
  constexpr std::size_t few = 2;
  if (zone.unhealthy > 0 && zone.unhealthy == zone.nodes) return zone_state::fully_disrupted;
  auto share = static_cast<double>(zone.unhealthy) / static_cast<double>(zone.nodes ? zone.nodes : 1);
  return zone.unhealthy > few && share >= rates.unhealthy_zone_threshold ? zone_state::partly_disrupted
                                                                         : zone_state::normal;
}

double eviction_rate(const zone_census& zone, zone_state s, const eviction_rates& rates) noexcept {
  if (s != zone_state::partly_disrupted) return rates.node_eviction_rate;
  return zone.nodes > rates.large_cluster_size_threshold ? rates.secondary_node_eviction_rate : 0;
}

} // namespace troupe::policies::controllers

#include "policies/scheduler/plugins/plugins.hpp"
#include "policies/scheduler/pod_claims.hpp"
#include <algorithm>

namespace troupe::policies::scheduling::volume_zone {

namespace {

constexpr std::string_view topology_labels[] = {"topology.kubernetes.io/zone", "topology.kubernetes.io/region",
                                                "failure-domain.beta.kubernetes.io/zone",
                                                "failure-domain.beta.kubernetes.io/region"};

/// The label may name several zones: "a__b".
bool names_zone(std::string_view zones, std::string_view zone) {
  constexpr std::string_view divider = "__";
  for (;;) {
    auto end = zones.find(divider);
    if (zones.substr(0, end) == zone) return true;
    if (end == zones.npos) return false;
    zones.remove_prefix(end + divider.size());
  }
}

} // namespace

plugin make() {
  plugin p;
  p.name = "VolumeZone";
  p.pre_filter = [](cycle& c) { return status(c.pod.claims.empty() ? code::skip : code::success); };
  p.filter = [](const cycle& c, const node_info& node) {
    for (auto& each : claims_of(c).bound)
      for (auto label : topology_labels) {
        auto zones = each.volume ? api::string_map(each.volume->labels())[label] : std::string_view();
        if (!zones.empty() && !names_zone(zones, api::string_map(node.object()->labels())[label]))
          return status(code::unschedulable_and_unresolvable, "node(s) had no available volume zone");
      }
    return status();
  };
  p.needs_storage = true;
  p.hint = [](const pod_info&, const cluster_event& e) { return e.what != cluster_event::kind::pod_removed; };
  return p;
}

} // namespace troupe::policies::scheduling::volume_zone

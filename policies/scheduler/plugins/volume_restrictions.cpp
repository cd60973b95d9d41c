#include "policies/scheduler/plugins/plugins.hpp"
#include "policies/scheduler/pod_claims.hpp"
#include <algorithm>

namespace troupe::policies::scheduling::volume_restrictions {

namespace {

std::vector<api::object_ptr> exclusive_claims(const cycle& c) {
  std::vector<api::object_ptr> out;
  for (auto& wanted : c.pod.claims) {
    auto claim = c.all.storage.claims.find({c.pod.key.ns, wanted.name});
    if (claim && corev1::persistent_volume_claim_spec(claim->spec()).access_modes().contains("ReadWriteOncePod"))
      out.push_back(claim);
  }
  return out;
}

/// Whether another pod has one of the claims: on this node as it is tried, or on any other.
bool taken(const cycle& c, const std::vector<api::object_ptr>& claims, const node_info& node) {
  auto uses = [&](const pod_info& pod) {
    return pod.uid != c.pod.uid && std::ranges::any_of(claims, [&](auto& claim) { return uses_claim(pod, *claim); });
  };
  return std::ranges::any_of(node.pods(), [&](auto& each) { return uses(*each.second); }) ||
         std::ranges::any_of(c.all.pods(),
                             [&](auto& each) { return each.second->node_name != node.name() && uses(*each.second); });
}

} // namespace

plugin make() {
  plugin p;
  p.name = "VolumeRestrictions";
  p.pre_filter = [](cycle& c) { return status(exclusive_claims(c).empty() ? code::skip : code::success); };
  p.filter = [](const cycle& c, const node_info& node) {
    auto claims = exclusive_claims(c);
    if (claims.empty() || !taken(c, claims, node)) return status();
    return status(code::unschedulable,
                  "node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode");
  };
  p.hint = [](const pod_info&, const cluster_event& e) { return e.what != cluster_event::kind::node_updated; };
  return p;
}

} // namespace troupe::policies::scheduling::volume_restrictions

#include "policies/scheduler/pod_claims.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/framework/events/causes.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::scheduling {

namespace {

status no_node(std::string why) { return status(code::unschedulable_and_unresolvable, std::move(why)); }

/// Why the claim cannot be used at all; success if it can.
status usable(const pod_info& pod, const pod_claim& wanted, const api::object_ptr& claim) {
  if (!claim)
    return no_node(wanted.own
                       ? fmt::format("waiting for ephemeral volume controller to create the persistentvolumeclaim "
                                     "\"{}\"",
                                     wanted.name)
                       : fmt::format("{} \"{}\" not found", causes::unusable_claim.text, wanted.name));
  if (corev1::persistent_volume_claim(*claim).status().phase() == "Lost")
    return no_node(fmt::format("{} \"{}\" bound to non-existent persistentvolume \"{}\"", causes::unusable_claim.text,
                               wanted.name, corev1::persistent_volume_claim(*claim).spec().volume_name()));
  if (claim->deleting())
    return no_node(fmt::format("{} \"{}\" is being deleted", causes::unusable_claim.text, wanted.name));
  const metav1::owner_reference owner = claim->controller_owner();
  if (wanted.own && (!owner || owner.uid() != pod.uid))
    return no_node(fmt::format("PVC {}/{} was not created for pod {} (pod is not owner)", pod.key.ns, wanted.name,
                               pod.key.text()));
  return {};
}

/// The volume with the nodes that reach it.
claims_view::bound_volume volume_with_nodes(const api::object_ptr& volume) {
  claims_view::bound_volume out{volume, {}};
  if (!volume) return out;
  if (const auto nodes = corev1::persistent_volume(*volume).spec().node_affinity().required())
    out.nodes = node_terms_of(nodes);
  return out;
}

claims_view look_at_claims(const pod_info& pod, const storage_tables& tables) {
  claims_view out;
  for (auto& wanted : pod.claims) {
    auto claim = tables.claims.find({pod.key.ns, wanted.name});
    if (auto s = usable(pod, wanted, claim); !s.ok()) {
      out.refused = std::move(s);
      return out;
    }
    auto volume = corev1::persistent_volume_claim(*claim).spec().volume_name();
    if (volumes::is_bound(*claim)) {
      out.bound.push_back(volume_with_nodes(tables.volumes.find({"", std::string(volume)})));
    } else if (!volume.empty() || !volumes::waits_for_consumer(*claim, tables.classes)) {
      out.refused = no_node(causes::unbound_claim.text);
      return out;
    } else {
      auto type = tables.classes.find({"", std::string(volumes::class_of(*claim))});
      auto provisioner = type ? storagev1::storage_class(*type).provisioner() : std::string_view();
      auto driver = tables.drivers.find({"", std::string(provisioner)});
      out.waiting.push_back({claim, {}, volumes::places_with_room(*claim, driver.get(), tables.capacities)});
      for (auto& candidate : volumes::candidates(*claim, tables.volumes))
        out.waiting.back().candidates.push_back(volume_with_nodes(candidate));
    }
  }
  std::ranges::stable_sort(out.waiting, {}, [](auto& each) { return volumes::request_of(*each.claim); });
  return out;
}

} // namespace

bool claims_view::bound_volume::reaches(const node_info& node) const {
  return !nodes ||
         std::ranges::any_of(*nodes, [&](auto& term) { return term.matches(node.name(), node.object()->labels()); });
}

bool claims_view::waiting_claim::has_room(const node_info& node) const {
  return !room || std::ranges::any_of(*room, [&](auto& pool) { return pool.nodes.matches(node.object()->labels()); });
}

const claims_view& claims_of(const cycle& c) {
  if (!c.claims) c.claims = std::make_shared<const claims_view>(look_at_claims(c.pod, c.all.storage));
  return *c.claims;
}

bool uses_claim(const pod_info& pod, const api::object& claim) noexcept {
  return pod.key.ns == claim.ns() && std::ranges::any_of(pod.claims, [&](auto& x) { return x.name == claim.name(); });
}

} // namespace troupe::policies::scheduling

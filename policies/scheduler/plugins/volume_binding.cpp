#include "policies/scheduler/plugins/volume_binding.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/scheduler/pod_claims.hpp"
#include <algorithm>
#include <map>
#include <tl/expected.hpp>

namespace troupe::policies::scheduling {

namespace {

/// Whether somebody makes volumes of the claim's class for this node.
bool may_provision(const api::object& claim, const storage_tables& tables, const node_info& node) {
  const auto found = tables.classes.find({"", std::string(volumes::class_of(claim))});
  if (!found) return false;
  const storagev1::storage_class storage_class = *found;
  const auto provisioner = storage_class.provisioner();
  if (provisioner.empty() || provisioner == "kubernetes.io/no-provisioner") return false;
  const api::string_map labels = node.object()->labels();
  const auto matches = [&](corev1::topology_selector_label_requirement requirement) {
    const auto value = labels.find(requirement.key());
    return value && requirement.values().contains(*value);
  };
  const auto topologies = storage_class.allowed_topologies();
  return topologies.empty() || std::ranges::any_of(topologies, [&](auto topology) {
           const auto requirements = topology.match_label_expressions();
           return !requirements.empty() && std::ranges::all_of(requirements, matches);
         });
}

/// The choices, or why the node has none for a claim.
tl::expected<std::vector<volume_choice>, std::string_view> choose(const cycle& c, const node_info& node) {
  constexpr std::string_view no_volume = causes::no_volume.text;
  std::vector<volume_choice> out;
  auto& tables = c.all.storage;
  for (auto& each : claims_of(c).waiting) {
    auto& claim = each.claim;
    // A volume is being made for it, perhaps since before this process began.
    if (auto chosen = volumes::annotation(*claim, volumes::selected_node); !chosen.empty()) {
      if (chosen != node.name()) return tl::unexpected(no_volume);
      out.push_back({claim, nullptr});
      continue;
    }
    auto free = std::ranges::find_if(each.candidates, [&](auto& candidate) {
      return candidate.reaches(node) &&
             std::ranges::none_of(out, [&](auto& x) { return x.volume == candidate.volume; });
    });
    bool found = free != each.candidates.end();
    if (!found && !may_provision(*claim, tables, node)) return tl::unexpected(no_volume);
    if (!found && !each.has_room(node))
      return tl::unexpected(std::string_view("node(s) did not have enough free storage"));
    out.push_back({claim, found ? free->volume : nullptr});
  }
  return out;
}

status filter_volumes(const cycle& c, const node_info& node) {
  auto& claims = claims_of(c);
  if (!claims.refused.ok()) return claims.refused;
  for (auto& each : claims.bound) {
    if (!each.volume)
      return status(code::unschedulable_and_unresolvable,
                    "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)");
    if (!each.reaches(node)) return status(code::unschedulable_and_unresolvable, causes::volume_affinity.text);
  }
  auto chosen = choose(c, node);
  return chosen ? status() : status(code::unschedulable_and_unresolvable, std::string(chosen.error()));
}

/// Returns 0 if the driver does not report its capacity.
std::int64_t free_bytes_on(const node_info& node, const claims_view::waiting_claim& claim) {
  std::int64_t most = 0;
  if (!claim.room) return most;
  for (const auto& pool : *claim.room)
    if (pool.nodes.matches(node.object()->labels())) most = std::max(most, pool.free_bytes);
  return most;
}

/// The share of the capacity that stays free, averaged over the storage classes. As in Kubernetes, volumes that must
/// be provisioned count only if the pod gets no existing volume on this node.
std::int64_t score_storage_capacity(const cycle& c, const node_info& node) {
  const auto chosen = choose(c, node);
  if (!chosen) return 0;
  struct class_usage {
    double requested = 0, capacity = 0;
  };
  std::map<std::string_view, class_usage> classes;
  const bool binds_existing = std::ranges::any_of(*chosen, [](const auto& each) { return each.volume != nullptr; });
  for (std::size_t i = 0; i < chosen->size(); ++i) {
    const auto& [claim, volume] = (*chosen)[i];
    if (binds_existing && !volume) continue;
    const auto bytes = volume ? volumes::capacity_of(*volume).value() : free_bytes_on(node, claims_of(c).waiting[i]);
    if (bytes <= 0) continue;
    auto& usage = classes[volumes::class_of(*claim)];
    usage.requested += static_cast<double>(volumes::request_of(*claim).value());
    // New volumes of one class share the same free space.
    usage.capacity = (volume ? usage.capacity : 0) + static_cast<double>(bytes);
  }
  std::int64_t sum = 0;
  for (const auto& [name, usage] : classes)
    sum += score_max - static_cast<std::int64_t>(std::min(usage.requested / usage.capacity, 1.0) * score_max);
  return classes.empty() ? 0 : sum / std::ssize(classes);
}

} // namespace

std::optional<std::vector<volume_choice>> choose_volumes(const cycle& c, const node_info& node) {
  auto chosen = choose(c, node);
  return chosen ? std::optional(std::move(*chosen)) : std::nullopt;
}

bool claims_bound(const pod_info& pod, const storage_tables& tables) {
  return std::ranges::all_of(pod.claims, [&](auto& wanted) {
    auto claim = tables.claims.find({pod.key.ns, wanted.name});
    return claim && volumes::is_bound(*claim);
  });
}

plugin volume_binding::make() {
  plugin p;
  p.name = "VolumeBinding";
  p.pre_filter = [](cycle& c) { return c.pod.claims.empty() ? status(code::skip) : claims_of(c).refused; };
  p.filter = filter_volumes;
  p.pre_score = [](cycle& c) {
    return status(c.pod.claims.empty() || claims_of(c).waiting.empty() ? code::skip : code::success);
  };
  p.score = score_storage_capacity;
  p.needs_storage = true;
  p.hint = [](const pod_info& pod, const cluster_event& e) {
    if (e.what == cluster_event::kind::pod_removed) return false;
    return !e.storage || e.storage->ns().empty() || uses_claim(pod, *e.storage);
  };
  return p;
}

} // namespace troupe::policies::scheduling
